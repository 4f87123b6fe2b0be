package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import io.troupe.actors.volume.PendingCut;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimRefs;
import io.troupe.osd.replica.SimOsd;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
final class RealOsds extends SimCluster {
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);
  private static final int SLOWEST_MILLIS = 1_000;

  static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), INODE);

  final List<SimOsd> real = new ArrayList<>();

  /** The percentage of messages that are slow. */
  int slowPercent;

  /** Some answers are lost together with their connection, which is noticed soon. */
  boolean losesConnections;

  boolean isMrcAway;

  /**
   * Creates the cluster.
   *
   * @param sets how many of the file's first OSDs are replica sets of three
   */
  RealOsds(SimTimer sim, int sets, Runnable lost, String ruleLeftOut) throws IOException {
    super(sim);
    for (int i = 0; i < sets; i++) {
      osds.set(i, new Osd(OsdId.ofSet(i + 1)));
    }
    List<OsdId> ids = osds.stream().map(osd -> osd.id).toList();
    xlocs = new XLocSet(1, List.of(new ReplicaLocation(STRIPING, ids)));
    SimOsd.Events events =
        new SimOsd.Events() {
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
      real.add(new SimOsd(id, events, sim.random, ruleLeftOut));
    }
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    if (!isMrcAway) {
      return super.askVolume(partition, command);
    }
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(ANSWER_WITHIN, () -> answer.complete(Result.failed(Errno.EAGAIN, "no MRC")));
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
      sim.after(Duration.ofMillis(sim.random.nextInt(SLOWEST_MILLIS)), message);
    } else {
      sim.soon(message);
    }
  }

  /** Sends a request. It or its reply may be lost. */
  private <T> CompletableFuture<Result<T>> sent(
      Duration limit, Consumer<CompletableFuture<Result<T>>> deliver) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(limit, () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "nobody answers")));
    CompletableFuture<Result<T>> there = new CompletableFuture<>();
    boolean answerLost = happens(lossPercent);
    if (answerLost && losesConnections && sim.random.nextBoolean()) {
      sim.after(
          Duration.ofMillis(sim.random.nextInt(SLOWEST_MILLIS)),
          () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "the connection is gone")));
    }
    var unused =
        there.thenAccept(
            result -> {
              if (!answerLost) {
                arrive(() -> answer.complete(result));
              }
            });
    arrive(
        () -> {
          if (!happens(lossPercent)) {
            // Marks the request as abandoned once the client has timed out.
            var unusedToo = answer.thenAccept(there::complete);
            deliver.accept(there);
          }
        });
    return answer;
  }

  @Override
  public CompletionStage<Result<Transfer>> transfer(
      OsdId id, ObjectRequest r, MemorySegment memory, Duration patience) {
    Duration limit = patience.multipliedBy(2);
    // The connection to a dead master breaks, and the client looks for the next one.
    return sent(
        id.isSet() && limit.compareTo(ANSWER_WITHIN) > 0 ? ANSWER_WITHIN : limit,
        answer -> {
          MemorySegment payload =
              r.kind() != ObjectRequest.Kind.READ
                  ? MemorySegment.ofArray(new byte[r.lengthBytes()]).copyFrom(memory)
                  : MemorySegment.NULL;
          real(id).transfer(r, payload, new TransferAnswer(r, memory, answer));
        });
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return askReplica(id, file, command, ANSWER_WITHIN);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    return sent(limit, answer -> real(id).tell(file, command.apply(SimRefs.to(answer::complete))));
  }

  @Override
  CompletionStage<Result<Done>> cut(Osd osd, PendingCut cut) {
    return this.<Done>sent(
            ANSWER_WITHIN,
            answer ->
                real(osd.id)
                    .tell(
                        FILE,
                        new ReplicaCommand.Truncate(
                            cut.truncateEpoch(),
                            cut.sizeBytes(),
                            xlocs.first(),
                            SimRefs.to(answer::complete))))
        .thenApply(
            done -> // The MRC returns EAGAIN for an unreachable OSD.
            done instanceof Result.Failed<Done>(Errno errno, String detail) && errno != Errno.ENOSPC
                    ? Result.failed(Errno.EAGAIN, detail)
                    : done);
  }
}
