package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.volume.DentryScanPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.namespace.MissingParentPointerScanner;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the parent directory in the files of release 0.1, which the gate needs to check paths.
 *
 * <p>A round first resolves files whose only name is in this partition, in one pass. For the other
 * files it tallies the names in all partitions. That scan is no snapshot, so a file whose names
 * change meanwhile is left to the next round. Rounds repeat until no file lacks a parent.
 */
final class ParentPointerBackfill {
  private static final Logger LOG = LoggerFactory.getLogger(ParentPointerBackfill.class);

  /** Files per scan of all partitions: about 25 MB. */
  private static final int MAX_TALLIES = 250_000;

  private static final Backoff ROUND_BACKOFF = Backoff.ofMillis(200, 51_200);

  private final PartitionId partition;
  private final IntSupplier partitions;
  private final NamespaceReader namespace;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final NavigableMap<Long, MissingParentPointerScanner.LinkTally> tallies = new TreeMap<>();
  private boolean isEnabled;
  private boolean isRunning;
  private int rounds;

  ParentPointerBackfill(
      PartitionId partition,
      IntSupplier partitions,
      NamespaceReader namespace,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes) {
    this.partition = partition;
    this.partitions = partitions;
    this.namespace = namespace;
    this.context = context;
    this.changes = changes;
  }

  /** To be called once all nodes support the backfill; further calls do nothing. */
  void enable() {
    if (!isEnabled) {
      isEnabled = true;
      if (!namespace.parents().areComplete()) {
        start();
      }
    }
  }

  /** Also called when the gate meets a file without a parent. */
  void start() {
    if (isEnabled && !isRunning) {
      isRunning = true;
      rounds = 0;
      check(0);
    }
  }

  /** The names of a file are changing, which invalidates its tally. */
  void relinked(long inode) {
    tallies.remove(inode);
  }

  private void check(long afterInode) {
    MissingParentPointerScanner.MissingParentsPage missing;
    try {
      missing = namespace.parents().missing(afterInode);
    } catch (StoreException e) {
      LOG.warn("partition={} event=parent-backfill-failed cause=\"{}\"", partition, e.toString());
      nextRound();
      return;
    }
    if (!missing.inodes().isEmpty()) {
      LOG.info("partition={} event=parent-backfill round={}", partition, rounds + 1);
      resolveLocal(DentryScanPage.START);
    } else if (!missing.last()) {
      context.schedule(Duration.ZERO, () -> check(missing.lastSeen()));
    } else {
      finish(afterInode != 0);
    }
  }

  /** A partition that is checked in one step is not worth a commit. */
  private void finish(boolean isLarge) {
    if (rounds > 0) {
      LOG.info("partition={} event=parent-backfill-finished", partition);
    }
    if (isLarge) {
      commit(
          n -> {
            n.markParentsComplete();
            return Done.DONE;
          },
          done -> isRunning = false);
    } else {
      isRunning = false;
    }
  }

  private void resolveLocal(DentryScanPage after) {
    commit(
        n -> {
          DentryScanPage page =
              n.parents().links(0, Long.MAX_VALUE, after.directory(), after.cookie());
          page.links()
              .forEach(
                  l ->
                      n.setParent(
                          new MissingParentPointerScanner.LinkTally(l.inode(), 1, l.directory())));
          return page;
        },
        page -> {
          if (page.last()) {
            select(0);
          } else {
            resolveLocal(page);
          }
        });
  }

  /** Selects within a batch: earlier changes are committed before the scan, later ones reported. */
  private void select(long afterInode) {
    commit(
        n -> {
          MissingParentPointerScanner.MissingParentsPage missing = n.parents().missing(afterInode);
          missing
              .inodes()
              .forEach(
                  inode ->
                      tallies.put(inode, new MissingParentPointerScanner.LinkTally(inode, 0, 0)));
          return missing;
        },
        missing -> {
          Runnable next = missing.last() ? this::nextRound : () -> select(missing.lastSeen());
          if (missing.last() || tallies.size() >= MAX_TALLIES) {
            tally(0, DentryScanPage.START, next);
          } else {
            next.run();
          }
        });
  }

  private void tally(int source, DentryScanPage after, Runnable next) {
    if (source == partitions.getAsInt() || tallies.isEmpty()) {
      store(next);
      return;
    }
    long first = tallies.firstKey();
    long last = tallies.lastKey();
    context.<DentryScanPage>ask(
        source,
        r -> new VolumeCommand.FindLinks(first, last, after.directory(), after.cookie(), r),
        answer -> {
          if (answer instanceof Result.Ok<DentryScanPage>(DentryScanPage page)) {
            for (DentryScanPage.Link link : page.links()) {
              tallies.computeIfPresent(link.inode(), (inode, t) -> t.plus(link.directory()));
            }
            if (!page.last()) {
              tally(source, page, next);
              return;
            }
          }
          // An unavailable partition only leaves the tallies of its own names incomplete.
          tally(source + 1, DentryScanPage.START, next);
        });
  }

  private void store(Runnable next) {
    if (tallies.isEmpty()) {
      next.run();
      return;
    }
    commit(
        n -> {
          List<MissingParentPointerScanner.LinkTally> batch =
              tallies.values().stream().limit(MissingParentPointerScanner.STEP).toList();
          batch.forEach(n::setParent);
          return batch;
        },
        stored -> {
          stored.forEach(t -> tallies.remove(t.inode()));
          store(next);
        });
  }

  private void nextRound() {
    tallies.clear();
    context.schedule(ROUND_BACKOFF.delayAfter(rounds++), () -> check(0));
  }

  /** Continues after the requests that have arrived meanwhile. A failure ends the round. */
  private <T> void commit(Function<NamespaceWriter, T> step, Consumer<T> next) {
    changes.accept(
        QueuedMetadataChange.<T>reclaiming(
                n -> n.isLive() ? Result.ok(step.apply(n)) : Result.failed(Errno.ENOENT),
                result -> {
                  if (result instanceof Result.Ok<T>(T value)) {
                    context.schedule(Duration.ZERO, () -> next.accept(value));
                  } else {
                    nextRound();
                  }
                })
            .unordered());
  }
}
