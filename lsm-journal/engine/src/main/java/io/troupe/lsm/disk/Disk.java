package io.troupe.lsm.disk;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * A store's flat directory of files. Creations, renames and deletions are durable after {@link
 * #sync}, contents after {@link DiskFile#force}. A full disk causes {@link NoSpaceException}.
 * Thread-safe.
 */
public interface Disk {

  /** Creates an empty file, open for reading and writing. Fails if it exists. */
  DiskFile create(String name) throws IOException;

  /** Opens an existing file for reading and writing. */
  DiskFile open(String name) throws IOException;

  /**
   * Like {@link #create}, but for a file that is written from direct buffers and must stay open if
   * a writing thread is interrupted.
   */
  default DiskFile createLog(String name) throws IOException {
    return create(name);
  }

  /** Like {@link #open}, with the behaviour of {@link #createLog}. */
  default DiskFile openLog(String name) throws IOException {
    return open(name);
  }

  /** Renames a file, replacing any existing target. Open handles stay valid. */
  void rename(String from, String to) throws IOException;

  /** Deletes a file if it exists. Open handles stay readable. */
  void delete(String name) throws IOException;

  /** The names of all files. */
  List<String> list() throws IOException;

  /** Makes creations, renames and deletions durable. */
  void sync() throws IOException;

  /** How many bytes can still be written. */
  long freeBytes() throws IOException;

  /** Returns the capacity of the file system. */
  long totalBytes() throws IOException;

  /**
   * Hard-links an immutable file into another directory under the same name. The link is durable
   * after the target's {@link #sync}.
   *
   * @return false if linking is impossible, as between file systems; the caller must then copy
   */
  boolean link(String name, Disk target) throws IOException;

  /** Locks the directory for this process until the result is closed. */
  Closeable lock() throws IOException;
}
