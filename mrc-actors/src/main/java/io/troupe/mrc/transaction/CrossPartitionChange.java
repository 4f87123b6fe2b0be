package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.placement.DirectoryPlacement;

/** A client's change that may concern several partitions. */
public sealed interface CrossPartitionChange {
  /** Applies the whole change locally; fails with EXDEV if another partition is involved. */
  Result<ReplyCacheEntry.Value> apply(NamespaceWriter n);

  /** Whether the change frees space, so that it is accepted on a full disk. */
  default boolean reclaims() {
    return false;
  }

  private static Result<ReplyCacheEntry.Value> answer(Result<Attributes> result) {
    return result.map(a -> new ReplyCacheEntry.Value(a.inode(), false));
  }

  /**
   * Mirrors the {@code VolumeCommand} of the same name, as do the other records.
   *
   * @param withParent whether to override the placement and use the parent's partition
   */
  record MakeDirectory(long parent, Name name, int mode, Caller caller, boolean withParent)
      implements CrossPartitionChange {
    public MakeDirectory(long parent, Name name, int mode, Caller caller) {
      this(parent, name, mode, caller, false);
    }

    MakeDirectory inParentPartition() {
      return new MakeDirectory(parent, name, mode, caller, true);
    }

    @Override
    public Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
      return answer(
          withParent
              ? n.creates()
                  .with(DirectoryPlacement.WITH_PARENT)
                  .makeDirectory(parent, name, mode, caller)
              : n.creates().makeDirectory(parent, name, mode, caller));
    }
  }

  record Link(long inode, long newParent, Name newName) implements CrossPartitionChange {
    @Override
    public Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
      return answer(n.creates().link(inode, newParent, newName));
    }
  }

  record Unlink(long parent, Name name) implements CrossPartitionChange {
    @Override
    public boolean reclaims() {
      return true;
    }

    @Override
    public Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
      return n.unlinks().unlink(parent, name).map(d -> ReplyCacheEntry.Value.DONE);
    }
  }

  record RemoveDirectory(long parent, Name name) implements CrossPartitionChange {
    @Override
    public boolean reclaims() {
      return true;
    }

    @Override
    public Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
      return n.unlinks().removeDirectory(parent, name).map(d -> ReplyCacheEntry.Value.DONE);
    }
  }

  record Rename(long parent, Name name, long newParent, Name newName, RenameMode mode)
      implements CrossPartitionChange {
    @Override
    public Result<ReplyCacheEntry.Value> apply(NamespaceWriter n) {
      return n.renames()
          .rename(parent, name, newParent, newName, mode)
          .map(d -> ReplyCacheEntry.Value.DONE);
    }
  }
}
