package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides at open whether the kernel may keep a file's cached pages: only if the file is unchanged
 * since the open that last dropped them. This gives close-to-open consistency.
 *
 * <p>A version is trusted only once the handle that first saw it has been released. The kernel has
 * certainly dropped the older pages by then, whereas the reply to that open may still be in flight
 * when the next open arrives. Local writes also change the version and cost a re-read after the
 * next open, because timestamps do not identify the writer.
 */
final class PageCacheRevalidator {
  /** Enough for the files that fit in a page cache. Exceeding it only causes re-reads. */
  static final int MAX_FILES = 1 << 16;

  /**
   * The attributes of a file when its pages were last dropped.
   *
   * @param opener the handle whose open made the kernel drop the pages
   * @param settled whether that handle has been released
   */
  private record FileVersion(
      long size, int truncateEpoch, FileTime mtime, FileTime ctime, long opener, boolean settled) {
    boolean matches(Attributes a) {
      return size == a.sizeBytes()
          && truncateEpoch == a.truncateEpoch()
          && mtime.equals(a.mtime())
          && ctime.equals(a.ctime());
    }
  }

  private final ConcurrentHashMap<Long, FileVersion> files = new ConcurrentHashMap<>();

  /** True if the pages may stay; else the open with this handle drops them. */
  boolean opened(Attributes a, long handle) {
    FileVersion fileVersion = files.get(a.inode());
    if (fileVersion != null && fileVersion.matches(a)) {
      return fileVersion.settled();
    }
    if (files.size() >= MAX_FILES) {
      files.clear();
    }
    files.put(
        a.inode(),
        new FileVersion(a.sizeBytes(), a.truncateEpoch(), a.mtime(), a.ctime(), handle, false));
    return false;
  }

  void released(long inode, long handle) {
    FileVersion fileVersion = files.get(inode);
    if (fileVersion != null && !fileVersion.settled() && fileVersion.opener() == handle) {
      files.replace(
          inode,
          fileVersion,
          new FileVersion(
              fileVersion.size(),
              fileVersion.truncateEpoch(),
              fileVersion.mtime(),
              fileVersion.ctime(),
              handle,
              true));
    }
  }

  /** The kernel has forgotten the inode and its pages with it. */
  void forgotten(long inode) {
    files.remove(inode);
  }
}
