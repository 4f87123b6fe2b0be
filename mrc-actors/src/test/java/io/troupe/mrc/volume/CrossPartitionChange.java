package io.troupe.mrc.volume;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;

/** The arguments of a simulated client's change that may span partitions. */
sealed interface CrossPartitionChange {
  record MakeDirectory(long parent, Name name, int mode, Caller caller)
      implements CrossPartitionChange {}

  record Link(long inode, long newParent, Name newName) implements CrossPartitionChange {}

  record Unlink(long parent, Name name) implements CrossPartitionChange {}

  record RemoveDirectory(long parent, Name name) implements CrossPartitionChange {}

  record Rename(long parent, Name name, long newParent, Name newName, RenameMode mode)
      implements CrossPartitionChange {}
}
