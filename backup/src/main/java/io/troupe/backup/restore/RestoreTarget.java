package io.troupe.backup.restore;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.gateway.fs.InodeFileSystem;

/** The new volume that a restore fills. Calls block. */
public interface RestoreTarget {
  InodeFileSystem fileSystem();

  /** Sets the replica count of a directory's new files, which its new subdirectories inherit. */
  void setNewFileReplicas(long directory, int replicas);

  /** Renames or disables {@code .snapshots}, with immediate effect on {@link #fileSystem}. */
  void setSnapshotDirectory(String name);

  void setQuota(Account account, Amount limit) throws InterruptedException;
}
