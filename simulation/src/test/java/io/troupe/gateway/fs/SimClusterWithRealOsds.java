package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.osd.replica.SimOsd;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The simulated cluster with real OSD cores. As on a network, a request or its reply may be lost.
 * As in an object stream, an OSD starts no request that its client has abandoned.
 */
final class SimClusterWithRealOsds extends FakeSingleFileCluster {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_DELAY_MILLIS = 1_000;

  private static final ClusterView VIEW =
      new ClusterView(
          ViewVersion.NONE,
          List.of(),
          List.of(),
          Optional.empty(),
          ProtocolVersions.NEWEST,
          List.of());

  static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), INODE);

  final List<SimOsd> real = new ArrayList<>();

  /** The percentage of messages that are slow. */
  int slowPercent;

  boolean isMrcOffline;

  /**
   * Creates the cluster.
   *
   * @param sets how many of the file's first OSDs are replica sets of three
   */
  SimClusterWithRealOsds(SimTimer sim, int sets, Runnable lost, String disabledRule)
      throws IOException {
    super(sim);
    for (int i = 0; i < sets; i++) {
      osds.set(i, new Osd(OsdId.ofSet(i + 1)));
    }
    List<OsdId> ids = osds.stream().map(osd -> osd.id).toList();
    xlocs = new ReplicaLocationList(1, List.of(new ReplicaLocation(STRIPING, ids)));
    SimOsd.EventScheduler eventScheduler =
        new SimOsd.EventScheduler() {
          @Override
          public void soon(Runnable event) {
            sim.soon(event);
          }

          @Override
          public void after(Duration delay, Runnable event) {
            sim.after(delay, event);
          }

          @Override
          public void lost() {
            lost.run();
          }
        };
    for (OsdId id : ids) {
      real.add(new SimOsd(id, eventScheduler, Random.from(sim.random), disabledRule));
    }
  }

  @Override
  public ClusterView view() {
    return VIEW;
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    if (!isMrcOffline) {
      return super.askVolume(partition, command);
    }
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(REPLY_TIMEOUT, () -> answer.complete(Result.failed(Errno.EAGAIN, "no MRC")));
    return answer;
  }

  /** During a set's failover, the MRC makes the client retry its truncate. */
  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    boolean hasSets = osds.getFirst().id.isSet();
    return super.askFile(file, command)
        .thenApply(
            result ->
                hasSets && result instanceof Result.Failed<T> f && f.errno() == Errno.EIO
                    ? Result.failed(Errno.EAGAIN, f.detail())
                    : result);
  }

  private SimOsd real(OsdId id) {
    return real.get(xlocs.first().osds().indexOf(id));
  }

  /** Returns the current data of an object; empty if it cannot be read. */
  Optional<byte[]> content(long object) {
    int size = STRIPING.objectSizeBytes();
    return real.get(STRIPING.columnOf(object)).content(FILE, object, size);
  }

  private void arrive(Runnable message) {
    if (happens(slowPercent)) {
      sim.after(Duration.ofMillis(sim.random.nextInt(MAX_DELAY_MILLIS)), message);
    } else {
      sim.soon(message);
    }
  }

  /** Sends a request. It or its reply may be lost. */
  private <T> CompletableFuture<Result<T>> roundTrip(
      Duration limit, Consumer<CompletableFuture<Result<T>>> deliver) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(limit, () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "nobody answers")));
    CompletableFuture<Result<T>> serverReply = new CompletableFuture<>();
    boolean answerLost = happens(lossPercent);
    var unused =
        serverReply.thenAccept(
            result -> {
              if (!answerLost) {
                arrive(() -> answer.complete(result));
              }
            });
    arrive(
        () -> {
          if (!happens(lossPercent)) {
            // Marks the request as abandoned once the client has timed out.
            var unusedToo = answer.thenAccept(serverReply::complete);
            deliver.accept(serverReply);
          }
        });
    return answer;
  }

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId id, ObjectRequest r, MemorySegment memory, Duration timeout) {
    Duration limit = timeout.multipliedBy(2);
    // The connection to a dead master breaks, and the client looks for the next one.
    return roundTrip(
        id.isSet() && limit.compareTo(REPLY_TIMEOUT) > 0 ? REPLY_TIMEOUT : limit,
        answer -> {
          MemorySegment payload =
              r.kind() != ObjectRequest.Kind.READ
                  ? MemorySegment.ofArray(new byte[r.lengthBytes()]).copyFrom(memory)
                  : MemorySegment.NULL;
          real(id).transfer(r, payload, new SimTransferResponder(r, memory, answer));
        });
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return askReplica(id, file, command, REPLY_TIMEOUT);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    return roundTrip(
        limit, answer -> real(id).tell(file, command.apply(SimActorRefs.to(answer::complete))));
  }

  @Override
  CompletionStage<Result<Done>> applyTruncate(Osd osd, PendingTruncate cut) {
    return this.<Done>roundTrip(
            REPLY_TIMEOUT,
            answer ->
                real(osd.id)
                    .tell(
                        FILE,
                        new ReplicaCommand.Truncate(
                            cut.truncateEpoch(),
                            cut.sizeBytes(),
                            xlocs.first(),
                            SimActorRefs.to(answer::complete))))
        .thenApply(
            done -> // The MRC returns EAGAIN for an unreachable OSD.
            done instanceof Result.Failed<Done>(Errno errno, String detail) && errno != Errno.ENOSPC
                    ? Result.failed(Errno.EAGAIN, detail)
                    : done);
  }
}
