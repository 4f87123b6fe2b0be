package io.troupe.gateway.fs;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.gateway.cache.CachedReads;
import io.troupe.gateway.data.FileWriteState;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.opens.OpenFileTable;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Derives from a client's delegations and open files when it must stop trusting the versions of a
 * file's objects, and the data that it has read ahead.
 */
record CachedReadCoherence(DelegationClient holder, OpenFileTable files, LongPredicate isLocked)
    implements CachedReads.Coherence {
  /**
   * What the client knows about a file.
   *
   * @param grant identifies the delegation; for a client without delegations, the last open
   * @param observedChanges makes a kernel read new data when it drops its pages for another ctime,
   *     or sees the file grow
   */
  private record Stamp(
      OpenInode open,
      long grant,
      long observedChanges,
      long ownWrites,
      FileWriteState.Target target) {}

  @Override
  public Optional<Object> stamp(long inode, Set<CacheSafetyRule> rules) {
    OpenInode open = files.ofInode(inode);
    if (open == null) {
      return Optional.empty();
    }
    if (open.isWritten() && rules.contains(CacheSafetyRule.READ_OWN_WRITES_FROM_MASTER)) {
      return Optional.empty();
    }
    boolean isDelegated = holder.areTaken();
    if (!rules.contains(
        isDelegated ? CacheSafetyRule.RELIST_AFTER_RECALL : CacheSafetyRule.RELIST_AFTER_OPEN)) {
      return Optional.of(inode);
    }
    // Without a delegation, nothing announces the writes of a lock's previous holder.
    OptionalLong grant =
        isDelegated
            ? holder.attributesStamp(inode)
            : isLocked.test(inode) ? OptionalLong.empty() : OptionalLong.of(open.opens());
    return stamp(open, grant);
  }

  /**
   * Returns the stamp of a file whose attributes the client holds under a delegation, and whose
   * writes are all synced.
   */
  Optional<Object> delegatedStamp(OpenInode open) {
    return open.content().isClean()
        ? stamp(open, holder.attributesStamp(open.file().inode()))
        : Optional.empty();
  }

  /**
   * Returns the stamp for a Java stream, which needs no delegation. It covers this client's
   * changes, and those of other clients that this client has learned of. Locking the file changes
   * it, because nothing announces the writes of the lock's previous holder.
   */
  Optional<Object> streamStamp(OpenInode open) {
    return stamp(open, OptionalLong.of(isLocked.test(open.file().inode()) ? 1 : 0));
  }

  private static Optional<Object> stamp(OpenInode open, OptionalLong grant) {
    FileWriteState content = open.content();
    return grant.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Stamp(
                open,
                grant.getAsLong(),
                content.observedChanges(),
                content.writesDone(),
                content.target()));
  }
}
