package io.troupe.backup.restore;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.fs.InodeFileSystem;
import java.util.Optional;

/**
 * Marks a volume as incomplete, and records how far its restore has come. It is an extended
 * attribute of the root directory, so any machine can continue.
 *
 * <pre>
 *   | format (1) | repository id | sequence | snapshot | options | entry | digest | chunk |
 * </pre>
 */
public final class RestoreCheckpoint {
  /** The mode of a new volume's root directory, which keeps users out until the restore ends. */
  public static final int INCOMPLETE_ROOT_MODE = 0;

  static final Name XATTR = Name.of("trusted.troupe.restore");
  private static final int FORMAT = 1;

  /**
   * What is being restored.
   *
   * @param snapshotNumber tells apart the backups that copies of a repository have made under the
   *     same sequence number
   * @param options the settings of the new volume that replace the saved ones, in any fixed form
   */
  public record Job(String repositoryId, long sequence, int snapshotNumber, String options) {
    public Job(Repository repository, Manifest backup, String options) {
      this(repository.id(), backup.sequence(), backup.snapshotNumber(), options);
    }
  }

  private final InodeFileSystem fs;
  private final Job job;
  private RestorePosition position;

  private RestoreCheckpoint(InodeFileSystem fs, Job job, RestorePosition position) {
    this.fs = fs;
    this.job = job;
    this.position = position;
  }

  /** Returns the checkpoint of a volume whose restore has not finished. */
  public static Optional<RestoreCheckpoint> read(InodeFileSystem fs) {
    Result<byte[]> value = Futures.join(fs.getXattr(fs.root(), XATTR));
    if (value instanceof Result.Failed<byte[]> failed && failed.errno() == Errno.ENODATA) {
      return Optional.empty();
    }
    Decoder in = new Decoder(value.orThrow());
    if (in.unsigned() != FORMAT) {
      throw new BackupException(
          "a newer release has started the restore into this volume; continue it with that release");
    }
    return Optional.of(
        new RestoreCheckpoint(
            fs,
            new Job(in.text(), in.number(), in.unsigned(), in.text()),
            new RestorePosition(in.number(), in.number(), in.number())));
  }

  /**
   * Marks a volume that a restore has created, even one that was interrupted before it could mark
   * the volume. Returns empty for any other volume.
   */
  public static Optional<RestoreCheckpoint> begin(InodeFileSystem fs, Job job) {
    if (isOpenToUsers(fs)
        || !Futures.await(fs.readDirectory(fs.root(), 0, 1)).entries().isEmpty()) {
      return Optional.empty();
    }
    RestoreCheckpoint checkpoint = new RestoreCheckpoint(fs, job, RestorePosition.START);
    checkpoint.write(XattrMode.CREATE);
    return Optional.of(checkpoint);
  }

  static boolean isOpenToUsers(InodeFileSystem fs) {
    return (Futures.await(fs.getAttributes(fs.root())).mode() & FileType.PERMISSION_MASK)
        != INCOMPLETE_ROOT_MODE;
  }

  public Job job() {
    return job;
  }

  RestorePosition position() {
    return position;
  }

  /** Reads the position again, which another process could change until this one had the lock. */
  void reload() {
    position =
        read(fs)
            .orElseThrow(() -> new BackupException("another process has finished the restore"))
            .position;
  }

  /** Makes all completed changes of the volume durable, and then the position. */
  void save(RestorePosition next) {
    Futures.await(fs.sync());
    position = next;
    write(XattrMode.SET);
  }

  private void write(XattrMode mode) {
    byte[] value =
        new Encoder()
            .unsigned(FORMAT)
            .text(job.repositoryId())
            .number(job.sequence())
            .unsigned(job.snapshotNumber())
            .text(job.options())
            .number(position.entry())
            .number(position.digest())
            .number(position.chunk())
            .toBytes();
    Futures.await(fs.setXattr(fs.root(), XATTR, value, mode));
    Futures.await(fs.sync());
  }

  /** Declares the volume complete, after which no restore writes to it. */
  public void remove() {
    Futures.await(fs.removeXattr(fs.root(), XATTR));
    Futures.await(fs.sync());
  }
}
