package io.troupe.gateway.client;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends the administrative requests about erasure codes and object stores, with retries. Any thread
 * may call it.
 */
record CodingRpcClient(ClusterRpcClient cluster, Timer timer) {
  /** Outlasts the election of a master. */
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(15);

  /** Short, because {@code troupe status} waits this long for a set without a master. */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration STATUS_ATTEMPT_TIMEOUT = Duration.ofSeconds(2);

  private static final Set<Errno> TRANSIENT_ERRORS =
      EnumSet.of(Errno.EBUSY, Errno.EREMCHG, Errno.ETIMEDOUT, Errno.EIO);

  /** Gives the root directory of a new volume its code, from where listings and backups take it. */
  CompletionStage<Result<Attributes>> setRootCode(VolumeRecord volume, ErasureCode code) {
    AttributeChange change = AttributeChange.NONE.withNewFileReplicas(Redundancy.of(code).number());
    CompletionStage<Result<Attributes>> changed =
        retry(
            CHANGE_TIMEOUT,
            () ->
                afterRefresh(
                    () ->
                        cluster.askVolume(
                            new PartitionId(volume.id(), 0),
                            r ->
                                new VolumeCommand.Durable(
                                    new VolumeCommand.SetAttributes(
                                        FileId.ROOT_INODE, change, r)))));
    return changed.thenApply(
        result ->
            result instanceof Result.Failed<Attributes> f
                ? Result.failed(
                    f.errno(),
                    "volume %s was created, but its root directory does not record the code (%s); mount it and run troupe replicas set PATH --code %s"
                        .formatted(volume.name(), f.detail(), code))
                : result);
  }

  CompletionStage<Result<CodingStatus>> status(int set, int codeBelow) {
    return askMaster(set, r -> new ReplicaCommand.Coding(codeBelow, r));
  }

  CompletionStage<Result<StripeHealth>> stripeHealth(int set) {
    return askMaster(set, ReplicaCommand.GetStripeHealth::new);
  }

  private <T> CompletionStage<Result<T>> askMaster(
      int set, Function<ActorRef<Result<T>>, ReplicaCommand> request) {
    if (ReplicaSet.codeOf(set).isEmpty()) {
      return AsyncResultCombinators.failed(
          Errno.EINVAL, "replica set " + set + " has no erasure code");
    }
    Supplier<CompletionStage<Result<T>>> ask =
        () ->
            cluster.askReplica(
                OsdId.ofSet(set), ReplicaCommand.Coding.file(set), request, STATUS_ATTEMPT_TIMEOUT);
    return retry(
        STATUS_TIMEOUT, () -> cluster.view().set(set).isPresent() ? ask.get() : afterRefresh(ask));
  }

  CompletionStage<Result<List<VolumeId>>> volumesIn(OsdId store) {
    return retry(
        STATUS_TIMEOUT,
        () ->
            cluster.askReplica(
                store,
                ReplicaCommand.ListVolumes.FILE,
                ReplicaCommand.ListVolumes::new,
                STATUS_ATTEMPT_TIMEOUT));
  }

  /** Requests are routed by the cached view, which may not have a new volume or set yet. */
  private <T> CompletionStage<Result<T>> afterRefresh(
      Supplier<CompletionStage<Result<T>>> request) {
    return cluster
        .refresh()
        .handle((view, failure) -> failure == null)
        .thenCompose(
            isFresh ->
                isFresh
                    ? request.get()
                    : AsyncResultCombinators.failed(
                        Errno.EAGAIN, "the DIR did not answer in time"));
  }

  private <T> CompletionStage<Result<T>> retry(
      Duration timeout, Supplier<CompletionStage<Result<T>>> attempt) {
    return new RetryExecutor(timer, timeout)
        .whileUnanswered(
            () ->
                attempt
                    .get()
                    .thenApply(
                        result ->
                            result instanceof Result.Failed<T> f
                                    && TRANSIENT_ERRORS.contains(f.errno())
                                ? Result.failed(Errno.EAGAIN, f.detail())
                                : result));
  }
}
