package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.directory.UnlistedPartition;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Implements {@link PartitionRuntimeServices} with a {@link VolumeEntity}'s actor and the cluster's
 * entities.
 */
record ActorBackedPartitionServices(
    ActorContext<VolumeCommand> context, PartitionId partition, Entities entities, Duration timeout)
    implements PartitionRuntimeServices {
  /** A client's actor has stopped, or is unreachable. */
  record SessionGone(ActorRef<SessionEvent> session) implements VolumeCommand.Local {}

  /** An action to run on the Volume's thread. */
  record ScheduledAction(Runnable action) implements VolumeCommand.Local {}

  @Override
  public <T> void ask(
      int number,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    PartitionId other = new PartitionId(partition.volume(), number);
    CompletionStage<Result<T>> request =
        isMissing(number)
            ? UnlistedPartition.refusal(
                other, ClusterViewCache.get(context.getSystem()).refresh(), Errno.ENOENT)
            : entities.ask(other, command::apply, timeout);
    whenAnswered(request, "partition " + number, answer);
  }

  @Override
  public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedSizeAndMtime>> answer) {
    boolean isLost =
        !osd.isSet()
            && ClusterViewCache.get(context.getSystem()).isDecommissioned(osd.store().node());
    CompletionStage<Result<SyncedSizeAndMtime>> request =
        isLost
            ? CompletableFuture.completedFuture(Result.ok(SyncedSizeAndMtime.NONE))
            : entities.ask(osd, file(inode), ReplicaCommand.GetSyncedEnd::new, timeout);
    whenAnswered(request, "OSD " + osd, answer);
  }

  @Override
  public <T> void askReplica(
      OsdId store,
      long inode,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Consumer<Result<T>> answer) {
    whenAnswered(entities.ask(store, file(inode), command, timeout), "OSD " + store, answer);
  }

  @Override
  public Set<OsdId> stores() {
    return ClusterViewCache.get(context.getSystem()).view().stores();
  }

  @Override
  public void forgetSnapshotsInStores() {
    ClusterView view = ClusterViewCache.get(context.getSystem()).view();
    if (partition.number() == 0 && ClusterFeature.SAFE_WRITE_BACK.isEnabled(view)) {
      for (OsdId store : view.stores()) {
        if (view.canServe(store)) {
          CompletionStage<Result<Done>> unused =
              entities.ask(
                  store,
                  file(FileId.ROOT_INODE),
                  r -> new ReplicaCommand.Snapshots(new StoreSnapshotRequest.Forget(r)),
                  timeout);
        }
      }
    }
  }

  @Override
  public boolean isOnline(OsdId store) {
    return ClusterViewCache.get(context.getSystem()).view().canServe(store);
  }

  @Override
  public NetworkDistance longestDistance() {
    return ClusterViewCache.get(context.getSystem()).longestDistance();
  }

  private <T> void whenAnswered(
      CompletionStage<Result<T>> request, String peer, Consumer<Result<T>> answer) {
    context.pipeToSelf(
        request,
        (result, failure) ->
            new ScheduledAction(
                () ->
                    answer.accept(
                        failure == null
                            ? result
                            : Result.failed(Errno.EAGAIN, peer + ": " + failure))));
  }

  /** Whether the cached view lacks the partition. Clients can send any inode number. */
  private boolean isMissing(int number) {
    return ClusterViewCache.get(context.getSystem())
        .view()
        .volume(partition.volume())
        .filter(v -> v.partition(number).isEmpty())
        .isPresent();
  }

  @Override
  public void load(Runnable read, Consumer<Boolean> then) {
    var pool = DispatcherSelector.fromConfig("troupe.dispatchers.metadata-reads");
    context.pipeToSelf(
        CompletableFuture.runAsync(read, context.getSystem().dispatchers().lookup(pool))
            .thenApply(none -> true),
        (done, failure) -> new ScheduledAction(() -> then.accept(failure == null)));
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public void schedule(Duration pause, Runnable action) {
    ScheduledAction scheduledAction = new ScheduledAction(action);
    if (pause.isZero()) {
      context.getSelf().tell(scheduledAction);
    } else {
      context.scheduleOnce(pause, context.getSelf(), scheduledAction);
    }
  }

  @Override
  public void watch(ActorRef<SessionEvent> session) {
    context.watchWith(session, new SessionGone(session));
  }

  @Override
  public void unwatch(ActorRef<SessionEvent> session) {
    context.unwatch(session);
  }

  private FileId file(long inode) {
    return new FileId(partition.volume(), inode);
  }

  @Override
  public void tellFile(long inode, FileCommand command) {
    entities.tell(ClusterViewCache.get(context.getSystem()).self(), file(inode), command);
  }

  @Override
  public Optional<NodeProcess> process() {
    return Optional.of(
        new NodeProcess(
            ClusterViewCache.get(context.getSystem()).self(), context.getSystem().startTime()));
  }

  @Override
  public long random() {
    return ThreadLocalRandom.current().nextLong();
  }

  @Override
  public <T> ActorRef<T> ignoreRef() {
    return context.getSystem().ignoreRef();
  }

  @Override
  public void forward(PartitionId other, VolumeCommand.Read read) {
    entities.tell(other, read);
  }

  @Override
  public CompletionStage<Result<List<Attributes>>> attributes(
      PartitionId other, List<Long> inodes) {
    return entities.ask(other, r -> new VolumeCommand.FollowAll(inodes, r), timeout);
  }
}
