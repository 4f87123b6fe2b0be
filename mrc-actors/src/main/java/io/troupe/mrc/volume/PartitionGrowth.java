package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.SnapshotRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Brings the partitions that the DIR has added to a volume into use. The first partition records
 * how many are <em>ready</em>, and only those get directories. It initializes the added ones,
 * includes them in new snapshots, gives them the existing snapshots, trash setting and quota
 * limits, and then raises its record. Each step is idempotent, so a failure or a new master starts
 * again.
 */
final class PartitionGrowth {
  private static final int LIMITS_AT_ONCE = 100;

  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final SnapshotRecords snapshots;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;

  /** The count in this node's view, which may lag behind the record. */
  private int listed;

  /** The recorded count; 0 if the volume has never grown, and in the other partitions. */
  private int recorded;

  private int initialized;
  private boolean isRunning;
  private boolean isCopying;

  PartitionGrowth(
      PartitionId partition,
      int listed,
      MetadataKeyValueReader records,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes) {
    this.partition = partition;
    this.listed = listed;
    this.namespace = new NamespaceReader(partition, records);
    this.snapshots = new SnapshotRecords(partition, records);
    this.context = context;
    this.changes = changes;
  }

  /** Loads the record after the first recovery, before any request is answered. */
  void begin() {
    recorded = namespace.quotas().readyPartitions();
  }

  /** The partitions that may get directories. Only the first partition knows them exactly. */
  int ready() {
    return recorded == 0 ? listed : recorded;
  }

  /** The partitions that take part in snapshots and quotas. */
  int participants() {
    return Math.max(ready(), initialized);
  }

  void handle(VolumeCommand.CountPartitions c) {
    if (partition.number() != 0) {
      c.refuse(Errno.EINVAL, "only a volume's first partition counts the others");
    } else if (c.expectsMore() && recorded == 0) {
      record(listed, c.replyTo()::tell);
    } else {
      c.replyTo().tell(Result.ok(ready()));
    }
  }

  private void record(int count, Consumer<Result<Integer>> then) {
    changes.accept(
        QueuedMetadataChange.<Integer>reclaiming(
                n -> n.recordReadyPartitions(count),
                result -> {
                  if (result instanceof Result.Ok<Integer>(Integer stored)) {
                    recorded = stored;
                  }
                  then.accept(result);
                })
            .synced());
  }

  /** Call periodically with the DIR's entry of the volume. */
  void advance(int count, VolumePolicy policy) {
    listed = Math.max(listed, count);
    if (!isRunning && ready() < listed) {
      isRunning = true;
      int target = listed;
      this.<Done>askAdded(
          target,
          List.of(r -> new VolumeCommand.Initialize(policy, r)),
          () -> copySnapshots(target));
    }
  }

  /** A snapshot that began without the added partitions now fails, unless this set has it. */
  private void copySnapshots(int target) {
    initialized = target;
    isCopying = true;
    afterQueuedChanges(
        snapshots::installed,
        now ->
            this.<Done>askAdded(
                target,
                List.of(
                    r ->
                        new VolumeCommand.Snapshots(
                            new SnapshotRequest.Install(now.set(), now.informed(), r))),
                () -> copyTrashSetting(target)));
  }

  private void copyTrashSetting(int target) {
    afterQueuedChanges(
        namespace::trashUsage,
        usage ->
            askAdded(
                target,
                List.of(retention(usage.retention())),
                () -> copyLimits(target, Optional.empty())));
  }

  private static Request<Done> retention(Duration retention) {
    return r -> new VolumeCommand.Trash(new TrashRequest.SetRetention(retention, r));
  }

  /**
   * Passes the setting on. While partitions are added, a copy of the old one could overwrite it.
   */
  void setTrashInOthers(TrashRequest.SetRetention c, Runnable setHere) {
    int count = ready();
    askAll(
        1,
        isRunning ? 1 : count,
        List.of(retention(c.retention())),
        succeeded -> {
          if (succeeded && !isRunning && ready() == count) {
            setHere.run();
          } else {
            c.replyTo().tell(Result.failed(Errno.EAGAIN, "not all metadata partitions are ready"));
          }
        });
  }

  /** Also copies accounts without a limit, so that the partitions count usage. */
  private void copyLimits(int target, Optional<Account> after) {
    afterQueuedChanges(
        () -> namespace.quotas().list(after).stream().limit(LIMITS_AT_ONCE).toList(),
        page -> {
          if (page.isEmpty()) {
            isCopying = false;
            record(target, result -> end());
          } else {
            askAdded(
                target,
                page.stream().map(q -> limit(q.account(), q.limit())).toList(),
                () -> copyLimits(target, Optional.of(page.getLast().account())));
          }
        });
  }

  private static Request<Boolean> limit(Account account, Amount limit) {
    return r -> new VolumeCommand.SetQuota(account, limit, r);
  }

  /** Sets a limit in the other partitions first, because its sender may not know all of them. */
  void setQuota(VolumeCommand.SetQuota c, Runnable setHere) {
    if (recorded == 0 || c.limit().bytes() < 0 || c.limit().files() < 0) {
      setHere.run();
      return;
    }
    int count = Math.max(listed, recorded);
    // A copy of the old limit could overwrite the new one. The sender repeats its request.
    boolean isSettled = !isCopying && participants() == count;
    askAll(
        1,
        isSettled ? count : 1,
        List.of(limit(c.account(), c.limit())),
        succeeded -> {
          if (succeeded && isSettled && !isCopying && participants() == count) {
            setHere.run();
          } else {
            c.replyTo().tell(Result.ok(false));
          }
        });
  }

  /**
   * Refuses a request to all partitions that has reached an added one too early, and returns
   * whether it did.
   */
  boolean postpones(VolumeCommand.Asked command) {
    if (!isTooEarly(command)) {
      return false;
    }
    command.refuse(Errno.EAGAIN, "partition " + partition + " is not initialized yet");
    // The first partition may have been passivated.
    context.forward(
        new PartitionId(partition.volume(), 0), new VolumeCommand.GetUsage(context.ignoreRef()));
    return true;
  }

  private boolean isTooEarly(VolumeCommand.Asked command) {
    return partition.number() > 0
        && switch (command) {
          case VolumeCommand.Held c -> isTooEarly(c.read());
          case VolumeCommand.GetUsage _, VolumeCommand.SetQuota _, VolumeCommand.Watch _ ->
              !namespace.isInitialized();
          case VolumeCommand.At _,
              VolumeCommand.Snapshots(SnapshotRequest.ScanInodes _),
              VolumeCommand.Snapshots(SnapshotRequest.ScanEntries _) ->
              snapshots.installed().set().version() == 0;
          default -> false;
        };
  }

  private void end() {
    isRunning = false;
    isCopying = false;
  }

  private <T> void afterQueuedChanges(Supplier<T> read, Consumer<T> next) {
    // The second change is in a later batch, and so finds the first one's batch committed.
    changes.accept(
        QueuedMetadataChange.sync(
            synced ->
                changes.accept(
                    QueuedMetadataChange.<T>reclaiming(
                        n -> synced.map(done -> read.get()),
                        result -> {
                          if (result instanceof Result.Ok<T>(T value)) {
                            next.accept(value);
                          } else {
                            end();
                          }
                        }))));
  }

  private interface Request<T> extends Function<ActorRef<Result<T>>, VolumeCommand.Asked> {}

  private <T> void askAdded(int target, List<Request<T>> requests, Runnable next) {
    askAll(
        recorded,
        target,
        requests,
        succeeded -> {
          if (succeeded) {
            next.run();
          } else {
            end();
          }
        });
  }

  private <T> void askAll(int from, int to, List<Request<T>> requests, Consumer<Boolean> then) {
    if (from == to) {
      then.accept(true);
    }
    List<Result<T>> replies = new ArrayList<>();
    for (int number = from; number < to; number++) {
      for (Request<T> request : requests) {
        context.ask(
            number,
            request,
            reply -> {
              if (replies.add(reply) && replies.size() == (to - from) * requests.size()) {
                then.accept(replies.stream().allMatch(r -> r instanceof Result.Ok<T>));
              }
            });
      }
    }
  }
}
