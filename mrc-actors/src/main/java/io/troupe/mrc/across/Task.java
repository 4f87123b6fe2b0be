package io.troupe.mrc.across;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Outcome;

/** A client's change that may concern several partitions. */
public sealed interface Task {
  /** Applies the whole change locally; fails with EXDEV if another partition is involved. */
  Result<Outcome.Value> apply(NamespaceChange n);

  /** Whether the change frees space, so that it is accepted on a full disk. */
  default boolean reclaims() {
    return false;
  }

  private static Result<Outcome.Value> answer(Result<Attributes> result) {
    return result.map(a -> new Outcome.Value(a.inode(), false));
  }

  /**
   * Mirrors the {@code VolumeCommand} of the same name, as do the other records.
   *
   * @param withParent whether to override the placement and use the parent's partition
   */
  record MakeDirectory(long parent, Name name, int mode, Caller caller, boolean withParent)
      implements Task {
    public MakeDirectory(long parent, Name name, int mode, Caller caller) {
      this(parent, name, mode, caller, false);
    }

    MakeDirectory besideParent() {
      return new MakeDirectory(parent, name, mode, caller, true);
    }

    @Override
    public Result<Outcome.Value> apply(NamespaceChange n) {
      return answer(
          withParent
              ? n.makeDirectoryBeside(parent, name, mode, caller)
              : n.makeDirectory(parent, name, mode, caller));
    }
  }

  record Link(long inode, long newParent, Name newName) implements Task {
    @Override
    public Result<Outcome.Value> apply(NamespaceChange n) {
      return answer(n.link(inode, newParent, newName));
    }
  }

  record Unlink(long parent, Name name) implements Task {
    @Override
    public boolean reclaims() {
      return true;
    }

    @Override
    public Result<Outcome.Value> apply(NamespaceChange n) {
      return n.unlink(parent, name).map(d -> Outcome.Value.DONE);
    }
  }

  record RemoveDirectory(long parent, Name name) implements Task {
    @Override
    public boolean reclaims() {
      return true;
    }

    @Override
    public Result<Outcome.Value> apply(NamespaceChange n) {
      return n.removeDirectory(parent, name).map(d -> Outcome.Value.DONE);
    }
  }

  record Rename(long parent, Name name, long newParent, Name newName, RenameMode mode)
      implements Task {
    @Override
    public Result<Outcome.Value> apply(NamespaceChange n) {
      return n.rename(parent, name, newParent, newName, mode).map(d -> Outcome.Value.DONE);
    }
  }
}
