package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.FileDescription;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The content of files: how far it reaches, as writers report it, the two halves of a truncate, and
 * where it lies.
 */
record Sizes(TreeChange tree, FileTime now) {
  Result<Attributes> reportSize(
      long inode, int epoch, long sizeBytes, Optional<FileTime> mtime, boolean clearPrivileges) {
    Result<InodeRecord> found = regular(inode, sizeBytes);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return Namespace.failure(found);
    }
    Attributes a = r.attributes();
    int mode = clearPrivileges ? ModeBits.withoutPrivileges(a.mode()) : a.mode();
    if (epoch != a.truncateEpoch() && r.pendingCut().isPresent()) {
      return Result.failed(Errno.EAGAIN, "an OSD has still to cut what was written then");
    }
    if (epoch > a.truncateEpoch()) {
      // Whoever took the records back to an earlier state has to hear that this is not kept.
      return Result.failed(Errno.EIO, "the MRC has lost truncate " + epoch + " of inode " + inode);
    }
    if (epoch != a.truncateEpoch()) {
      // What was written then was cut, later than it was written.
      Attributes same = a.withMode(mode);
      if (mode != a.mode()) {
        tree.put(r.with(same));
      }
      return Result.ok(same);
    }
    long size = Math.max(a.sizeBytes(), sizeBytes);
    FileTime written = mtime.filter(t -> !isOverwritten(a, t)).orElse(a.mtime());
    // A size alone is reported only where it grows. So whatever else comes is a write, though its
    // time be that of another one, or left out since one was set by hand.
    boolean isWrite = size == a.sizeBytes() || mtime.filter(t -> !t.equals(a.mtime())).isPresent();
    Attributes next = written(a.withMode(mode).withSize(size, epoch), written, isWrite);
    resized(r, r.with(next));
    return Result.ok(next);
  }

  /**
   * Several clients write, and each tells of it when it comes to that: the last write counts. A
   * time that was set by hand may lie ahead, and any write comes after it.
   */
  private boolean isOverwritten(Attributes a, FileTime written) {
    return written.compareTo(a.mtime()) < 0
        && a.mtime().compareTo(a.ctime()) <= 0
        && a.mtime().seconds() <= now.seconds() + 1;
  }

  /**
   * Who copies what has changed must see each write by one of both times, in whatever order writes
   * are told, and by whichever clock they were made.
   *
   * @param isWrite false where a size alone is reported, with the time that its client knows: that
   *     may be set ahead of all clocks
   */
  private Attributes written(Attributes a, FileTime mtime, boolean isWrite) {
    if (!isWrite) {
      return a;
    }
    FileTime ctime = a.ctime();
    if (mtime.compareTo(ctime) > 0 && !mtime.equals(a.mtime())) {
      ctime = mtime;
    } else {
      ctime = now.compareTo(ctime) > 0 ? now : justAfter(ctime);
    }
    return a.withTimes(a.atime(), mtime, ctime);
  }

  private static FileTime justAfter(FileTime t) {
    return t.nanos() < 999_999_999
        ? new FileTime(t.seconds(), t.nanos() + 1)
        : new FileTime(t.seconds() + 1, 0);
  }

  /**
   * The OSDs cut where this truncate or one that is pending ends, whichever cuts more.
   *
   * @param writtenBytes up to where somebody may have written behind the size that is known here:
   *     what lies behind both is left of who died, and is cut, too
   */
  Result<FileDescription> beginTruncate(long inode, long sizeBytes, long writtenBytes) {
    Result<InodeRecord> found = regular(inode, sizeBytes);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return Namespace.failure(found);
    }
    Attributes a = r.attributes();
    long content = Math.max(a.sizeBytes(), writtenBytes);
    long cutAt = Math.min(Math.min(sizeBytes, content), r.pendingCut().orElse(Long.MAX_VALUE));
    Attributes cut = a.withSize(sizeBytes, a.truncateEpoch() + 1).withTimes(a.atime(), now, now);
    InodeRecord next = r.with(cut).toCut(OptionalLong.of(cutAt));
    resized(r, next);
    return Result.ok(next.describe());
  }

  Result<Attributes> endTruncate(long inode, int epoch) {
    Result<InodeRecord> found = Namespace.existing(tree, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return Namespace.failure(found);
    }
    if (r.pendingCut().isPresent() && r.attributes().truncateEpoch() == epoch) {
      tree.putUnseen(r.toCut(OptionalLong.empty()));
    }
    return Result.ok(r.attributes());
  }

  Result<Done> relocate(long inode, int view, OsdId from, OsdId to) {
    Result<InodeRecord> found = Namespace.existing(tree, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return tree.garbage(inode).filter(x -> x.has(from)).isPresent()
          ? Result.failed(Errno.EAGAIN, "inode " + inode + " is being deleted")
          : Namespace.failure(found);
    }
    Optional<XLocSet> before = r.xlocs().filter(x -> x.has(from));
    if (before.isPresent() && before.get().version() != view) {
      return Result.failed(Errno.EAGAIN, "inode " + inode + " has moved meanwhile");
    }
    before.ifPresent(x -> tree.putUnseen(r.locatedAt(x.moved(from, to))));
    return Namespace.done();
  }

  private Result<InodeRecord> regular(long inode, long sizeBytes) {
    Result<InodeRecord> found = Namespace.existing(tree, inode);
    if (found instanceof Result.Ok<InodeRecord>(InodeRecord r)) {
      if (r.isDirectory()) {
        return Result.failed(Errno.EISDIR);
      }
      if (!r.attributes().isRegular() || sizeBytes < 0) {
        return Result.failed(Errno.EINVAL);
      }
      if (sizeBytes > Attributes.MAX_SIZE_BYTES) {
        return Result.failed(Errno.EFBIG);
      }
    }
    return found;
  }

  private void resized(InodeRecord before, InodeRecord after) {
    tree.put(after);
    tree.effects().content(after.attributes().inode());
    long change = after.attributes().sizeBytes() - before.attributes().sizeBytes();
    if (change != 0) {
      tree.put(tree.head().orElseThrow().counted(0, change));
    }
  }
}
