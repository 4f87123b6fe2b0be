package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.util.List;
import java.util.Optional;

/**
 * A store of immutable files, named like {@code packs/ab/abcd}. Thread-safe. Calls block, and throw
 * a {@link BackupException} if the store fails. {@code toString} returns the location as the user
 * gave it.
 */
public interface Destination extends AutoCloseable {
  /** A stored file, with its full name. */
  record StoredFile(String name, long sizeBytes) {}

  /**
   * Writes a file atomically and durably.
   *
   * @return false if the file already exists; it is then left unchanged
   */
  boolean create(String name, byte[] content, int length);

  default boolean create(String name, byte[] content) {
    return create(name, content, content.length);
  }

  /** Replaces a file atomically and durably. Only the repository's configuration ever changes. */
  void replace(String name, byte[] content);

  /** Reads a whole file; empty if it does not exist. */
  Optional<byte[]> read(String name);

  /** Reads a range, which is cut short at the end of the file; empty if the file does not exist. */
  Optional<byte[]> read(String name, long offset, int length);

  /**
   * Lists the files in a folder and in its direct subfolders, ordered by name. The result may
   * include deeper files, and files that Troupe did not write.
   */
  List<StoredFile> list(String folder);

  /** Deletes a file durably, if it exists. */
  void delete(String name);

  /** Deletes the remains of interrupted writes. No other process may be writing. */
  default void deleteIncompleteFiles() {}

  @Override
  default void close() {}
}
