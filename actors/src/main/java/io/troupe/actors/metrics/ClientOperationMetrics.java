package io.troupe.actors.metrics;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Counters of the client operations on one node. Its MRC and OSD update them, and its metrics
 * endpoint reads them.
 */
public final class ClientOperationMetrics implements Extension {
  private static final Id ID = new Id();

  private final Map<FileSystemOperationKind, OperationStats> operations =
      new EnumMap<>(FileSystemOperationKind.class);
  private final RecentNodeActivity recent = new RecentNodeActivity(System::nanoTime);
  private final LongAdder readBytes = new LongAdder();
  private final LongAdder writtenBytes = new LongAdder();
  private final Map<PartitionId, Set<ActorRef<SessionEvent>>> sessions = new ConcurrentHashMap<>();

  public ClientOperationMetrics() {
    for (FileSystemOperationKind kind : FileSystemOperationKind.values()) {
      operations.put(kind, new OperationStats());
    }
  }

  public static ClientOperationMetrics of(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public RecentNodeActivity recent() {
    return recent;
  }

  public OperationStats stats(FileSystemOperationKind kind) {
    return Objects.requireNonNull(operations.get(kind));
  }

  public LongAdder readBytes() {
    return readBytes;
  }

  public LongAdder writtenBytes() {
    return writtenBytes;
  }

  /** Replaces the sessions of a partition; none when this node stops serving it. */
  public void reportSessions(PartitionId partition, Set<ActorRef<SessionEvent>> current) {
    if (current.isEmpty()) {
      sessions.remove(partition);
    } else {
      sessions.put(partition, Set.copyOf(current));
    }
  }

  /** A session that uses several partitions counts once. */
  public long sessionCount() {
    return sessions.values().stream().flatMap(Set::stream).distinct().count();
  }

  private static final class Id extends ExtensionId<ClientOperationMetrics> {
    @Override
    public ClientOperationMetrics createExtension(ActorSystem<?> system) {
      return new ClientOperationMetrics();
    }
  }
}
