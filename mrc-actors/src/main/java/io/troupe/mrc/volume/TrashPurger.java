package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.TrashOperations;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges a partition's trash, oldest first: what has expired, and more if a disk is nearly full. It
 * remembers its positions in the queue, because a scan from the start would pass the tombstones of
 * all earlier purges.
 */
final class TrashPurger {
  private static final Logger LOG = LoggerFactory.getLogger(TrashPurger.class);

  /** The time in which OSDs delete purged files and report their free space. */
  static final Duration EARLY_PURGE_PAUSE = Duration.ofSeconds(5);

  /** An early purge then starts over, for the files that were open or have migrated since. */
  private static final Duration RESCAN_INTERVAL = Duration.ofMinutes(10);

  /** How far the clock may step back without a record being missed until the next failover. */
  private static final long CLOCK_STEP_MICROS = TimeUnit.MINUTES.toMicros(1);

  private static final TrashOperations.PurgeRule EVERYTHING =
      new TrashOperations.PurgeRule() {
        @Override
        public boolean purgesAll() {
          return true;
        }

        @Override
        public boolean purges(ReplicaLocationList layout, long sizeBytes) {
          return true;
        }

        @Override
        public boolean isSatisfied() {
          return false;
        }
      };

  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final PartitionRuntimeServices context;
  private final BooleanSupplier hasMetadataSpace;
  private final Clock clock;

  /** The nodes for which the queue has been examined. */
  private final Set<NodeId> shortNodes = new HashSet<>();

  private boolean isRunning;
  private boolean hadMetadataSpace = true;
  private long expiredUpToMicros;
  private long examinedUpToMicros;
  private long nextRescanNanos;
  private long nextEarlyPurgeNanos;

  TrashPurger(
      PartitionId partition,
      NamespaceReader namespace,
      Consumer<QueuedMetadataChange<?>> changes,
      PartitionRuntimeServices context,
      BooleanSupplier hasMetadataSpace,
      Clock clock) {
    this.partition = partition;
    this.namespace = namespace;
    this.changes = changes;
    this.context = context;
    this.hasMetadataSpace = hasMetadataSpace;
    this.clock = clock;
    this.nextEarlyPurgeNanos = context.nanos();
    this.nextRescanNanos = context.nanos();
  }

  /** Call every few seconds. */
  void tick(ClusterView view) {
    if (isRunning || !namespace.hasUsedTrash()) {
      return;
    }
    TrashUsage usage = namespace.trashUsage();
    long nowMicros = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    expiredUpToMicros = Math.clamp(nowMicros - CLOCK_STEP_MICROS, 0, expiredUpToMicros);
    isRunning = true;
    long expiryMicros = nowMicros - TimeUnit.MICROSECONDS.convert(usage.retention());
    expire(expiryMicros, nowMicros, () -> purgeEarly(view, usage, nowMicros));
  }

  private void expire(long expiryMicros, long nowMicros, Runnable then) {
    boolean hasSpace = hasMetadataSpace.getAsBoolean();
    if (!hasSpace && hadMetadataSpace) {
      LOG.warn("partition={} event=trash-purged-early cause=metadata-disk-full", partition);
    }
    hadMetadataSpace = hasSpace;
    long toMicros = hasSpace ? expiryMicros : nowMicros;
    step(
        n -> n.trash().purge(expiredUpToMicros, toMicros, EVERYTHING),
        step -> {
          expiredUpToMicros = step.nextMicros();
          if (step.hasMore()) {
            expire(expiryMicros, nowMicros, then);
          } else {
            then.run();
          }
        });
  }

  private void purgeEarly(ClusterView view, TrashUsage usage, long nowMicros) {
    SpaceShortage shortage = SpaceShortage.of(view);
    if (usage.bytes() == 0 || shortage.isSatisfied() || context.nanos() - nextEarlyPurgeNanos < 0) {
      isRunning = false;
      return;
    }
    if (context.nanos() - nextRescanNanos >= 0) {
      nextRescanNanos = context.nanos() + RESCAN_INTERVAL.toNanos();
      shortNodes.clear();
    }
    if (shortNodes.addAll(shortage.nodes())) {
      LOG.warn(
          "partition={} event=trash-purged-early nearly-full-osds={}",
          partition,
          shortage.nodes().size());
      examinedUpToMicros = 0;
    }
    purgeEarly(shortage, Math.max(examinedUpToMicros, expiredUpToMicros), nowMicros);
  }

  private void purgeEarly(SpaceShortage shortage, long fromMicros, long nowMicros) {
    SpaceShortage[] left = {shortage};
    step(
        n -> {
          left[0] = shortage.copy();
          return n.trash().purge(fromMicros, nowMicros, left[0]);
        },
        step -> {
          if (step.hasMore()) {
            purgeEarly(left[0], step.nextMicros(), nowMicros);
          } else {
            // A file that was just removed may have been open.
            examinedUpToMicros = Math.min(step.nextMicros(), nowMicros - CLOCK_STEP_MICROS);
            nextEarlyPurgeNanos = context.nanos() + EARLY_PURGE_PAUSE.toNanos();
            isRunning = false;
          }
        });
  }

  /** A failed step is left to the next tick. */
  private void step(
      Function<NamespaceWriter, TrashOperations.PurgeStep> change,
      Consumer<TrashOperations.PurgeStep> then) {
    changes.accept(
        QueuedMetadataChange.<TrashOperations.PurgeStep>reclaiming(
                n -> Result.ok(change.apply(n)),
                result -> {
                  if (result instanceof Result.Ok<TrashOperations.PurgeStep>(var step)) {
                    context.schedule(Duration.ZERO, () -> then.accept(step));
                  } else {
                    isRunning = false;
                  }
                })
            .unordered());
  }
}
