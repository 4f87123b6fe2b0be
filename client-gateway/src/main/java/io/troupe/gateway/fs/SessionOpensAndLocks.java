package io.troupe.gateway.fs;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.opens.OpenCountReporter;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.opens.SpeculativeFileOpener;
import io.troupe.gateway.session.SessionLeaseRenewer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/** The opens and locks of a volume, as its session verifies and reports them. */
record SessionOpensAndLocks(
    VolumeId volume,
    OpenCountReporter opens,
    SpeculativeFileOpener speculativeFileOpener,
    OpenFileTable files,
    ClientLocks locks,
    LostLockIoGuard fence)
    implements SessionLeaseRenewer.State {
  @Override
  public ActorRef<SessionEvent> actor() {
    return opens.session();
  }

  private static LongPredicate in(PartitionId partition) {
    return inode -> PartitionId.numberOf(inode) == partition.number();
  }

  @Override
  public List<Long> suspendLocks(PartitionId partition) {
    Set<Long> all = new LinkedHashSet<>(opens.suspend(partition));
    all.addAll(locks.files(in(partition)));
    return List.copyOf(all);
  }

  @Override
  public void revoked(long inode) {
    opens.revoked(PartitionId.ofInode(volume, inode), inode);
    locks.revoked(inode);
    fence.discardWritesIfLost(inode);
  }

  @Override
  public void mayHaveBeenClosed(PartitionId partition) {
    speculativeFileOpener.clear(); // their data may have been migrated unnoticed
    files.all().stream()
        .filter(open -> open.file().partition().equals(partition))
        .forEach(open -> open.content().invalidateLocation());
  }

  @Override
  public void report(PartitionId partition, PartitionServerIncarnation incarnation) {
    opens.report(partition, incarnation);
  }

  /**
   * Checks the opens first, because a file passes from an exclusive lock claim to shared locks,
   * never back.
   */
  @Override
  public boolean hasReported(PartitionId partition) {
    return opens.hasReported(partition) && locks.hasTold(in(partition));
  }
}
