package io.troupe.gateway.succession;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.locks.Lock;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A client whose process may be followed by another one, or follows one. Thread-safe. */
public interface Succession {
  /**
   * How MRCs know a client.
   *
   * @param holder of its delegations
   * @param session the name of that, at most 64 ASCII letters
   */
  record Identity(long holder, String session) {}

  /** How far a client has written to a file, and when. */
  record Written(int truncateEpoch, long sizeBytes, FileTime mtime) {}

  /** A handle of the process before. */
  record Inherited(long handle, long inode, Optional<Written> written) {}

  /** It changes where the cluster has given this client up. */
  Identity identity();

  /**
   * Hands over what mounts have deferred whose processes are no more. For a new mount, before
   * anything else, by a thread that may wait.
   *
   * @throws io.troupe.actors.errors.FsException where no MRC takes it
   */
  void begin();

  /**
   * What the next process has to know after a write through a handle. This includes a size that the
   * MRC has confirmed, because the MRC can lose it until an fsync.
   */
  Optional<Written> written(long handle);

  /**
   * Goes on for a client that is dead: its handles and locks are this one's, and then the MRCs wait
   * for it no more. To be called before anything else, by a thread that may wait.
   *
   * @param locks by inode
   * @return handles whose files are gone, or could not be opened
   */
  List<Long> takeOver(Identity dead, List<Inherited> handles, Map<Long, List<Lock>> locks)
      throws InterruptedException;
}
