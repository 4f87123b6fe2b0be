package io.troupe.mrc.file;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.PendingCut;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The steps of a truncate: all OSDs say that they are there; the Volume notes new epoch and size
 * and that they have not cut yet; they cut, and the truncate has succeeded; the Volume takes the
 * note back. Each step may be repeated. While an OSD does not answer, or refuses since it is busy
 * or another is to serve, whoever waits is told EAGAIN, and asks again.
 */
record Truncation(FileId file, Peers peers, Duration timeout) {
  /** No replica has an older one: a cut of it changes nothing. */
  private static final int NO_EPOCH = 0;

  /** Two of them wait for OSDs, and the answer is to come within the whole time. */
  private static final int STEPS = 3;

  /** The Volume on this node and the Replicas. A stage fails when no answer comes in time. */
  interface Peers {
    <R> CompletionStage<R> askVolume(
        PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit);

    <R> CompletionStage<R> askReplica(
        OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit);
  }

  private record ShardedPeers(Entities entities) implements Peers {
    @Override
    public <R> CompletionStage<R> askVolume(
        PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
      return entities.askHere(partition, command, limit);
    }

    @Override
    public <R> CompletionStage<R> askReplica(
        OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
      return entities.ask(osd, file, command, limit);
    }
  }

  Truncation(FileId file, Entities entities, Duration timeout) {
    this(file, new ShardedPeers(entities), timeout);
  }

  /**
   * Once the size is committed it has succeeded, even where an OSD does not cut for now: who asks
   * has to hear so before he gives up; also of an earlier attempt, whose answer was lost with an
   * OSD perhaps.
   */
  CompletionStage<Result<FileDescription>> begin(FileCommand.Truncate t) {
    long holder = t.attempt().holder(); // who writes to it alone goes on so
    return this.<FileDescription>askVolume(
            r ->
                holder == 0
                    ? new VolumeCommand.Describe(file.inode(), r)
                    : new VolumeCommand.Held(holder, new VolumeCommand.Describe(file.inode(), r)))
        .thenCompose(this::ifAllAnswer)
        .thenCompose(
            found ->
                found instanceof Result.Ok<FileDescription>
                    ? note(t, false)
                    : t.attempt().again()
                        ? note(t, true).thenApply(noted -> isUnknown(noted) ? found : noted)
                        : CompletableFuture.completedFuture(found))
        .thenCompose(this::finishOrNot);
  }

  private static boolean isUnknown(Result<FileDescription> noted) {
    return noted instanceof Result.Failed<FileDescription> f && f.errno() == Errno.EAGAIN;
  }

  private CompletionStage<Result<FileDescription>> ifAllAnswer(Result<FileDescription> found) {
    if (!(found instanceof Result.Ok<FileDescription>(FileDescription d))) {
      return CompletableFuture.completedFuture(found);
    }
    return (d.pendingCut().isPresent() ? settle(d, d.pendingCut().get()) : probe(d))
        .thenApply(
            failure -> failure.<Result<FileDescription>>map(Result.Failed::as).orElse(found));
  }

  private CompletionStage<Optional<Result.Failed<Done>>> probe(FileDescription d) {
    return cut(d, new PendingCut(NO_EPOCH, 0));
  }

  /**
   * Repeats a pending cut and clears it, before a new truncate inherits its size. The record may be
   * stale: a crash of the MRC can lose the end of a cut, after which clients have written and
   * synced behind it. Only a cut that an OSD refuses is known to be unfinished, and stays.
   */
  private CompletionStage<Optional<Result.Failed<Done>>> settle(FileDescription d, PendingCut cut) {
    return cut(d, cut)
        .thenCompose(
            failure -> {
              if (failure.isEmpty()) {
                return end(cut)
                    .thenApply(
                        ended ->
                            ended instanceof Result.Failed<Attributes> f
                                ? Optional.of(f.<Done>as())
                                : Optional.empty());
              }
              return failure.get().errno() == Errno.EAGAIN
                  ? CompletableFuture.completedFuture(failure)
                  : probe(d);
            });
  }

  private CompletionStage<Result<Attributes>> end(PendingCut cut) {
    return askVolume(r -> new VolumeCommand.EndTruncate(file.inode(), cut.truncateEpoch(), r));
  }

  private CompletionStage<Result<FileDescription>> note(FileCommand.Truncate t, boolean repeats) {
    return askVolume(
        r ->
            new VolumeCommand.Once(
                t.attempt(),
                new VolumeCommand.BeginTruncate(
                    file.inode(), t.sizeBytes(), t.session(), t.writtenBytes(), r, repeats)));
  }

  CompletionStage<Result<FileDescription>> describe() {
    return askVolume(r -> new VolumeCommand.Describe(file.inode(), r));
  }

  /** Describes the file when no cut is pending. */
  CompletionStage<Result<FileDescription>> finish() {
    return describe().thenCompose(this::orFinish);
  }

  /** The same for nobody: a cut that fails is still to be done. */
  CompletionStage<Result<FileDescription>> finishLater() {
    return describe().thenCompose(this::finishOrNot);
  }

  private CompletionStage<Result<FileDescription>> finishOrNot(Result<FileDescription> described) {
    return orFinish(described)
        .thenApply(cut -> cut instanceof Result.Ok<FileDescription> ? cut : described);
  }

  private CompletionStage<Result<FileDescription>> orFinish(Result<FileDescription> described) {
    if (described instanceof Result.Ok<FileDescription>(FileDescription d)
        && d.pendingCut().isPresent()) {
      PendingCut cut = d.pendingCut().get();
      return cut(d, cut).thenApply(outcome -> finish(d, cut, outcome));
    }
    return CompletableFuture.completedFuture(described);
  }

  /** Asks all OSDs; the first failure is the outcome. */
  private CompletionStage<Optional<Result.Failed<Done>>> cut(FileDescription d, PendingCut cut) {
    List<CompletableFuture<Result<Done>>> answers = new ArrayList<>();
    for (ReplicaLocation replica : d.xlocs().map(XLocSet::replicas).orElse(List.of())) {
      for (OsdId osd : replica.osds()) {
        CompletionStage<Result<Done>> answer =
            peers.askReplica(
                osd,
                file,
                (ActorRef<Result<Done>> r) ->
                    new ReplicaCommand.Truncate(cut.truncateEpoch(), cut.sizeBytes(), replica, r),
                timeout.dividedBy(STEPS));
        answers.add(
            answer
                .exceptionally(
                    e -> Result.failed(Errno.EAGAIN, "OSD " + osd + " of " + file + " is away"))
                .thenApply(Truncation::orLater)
                .toCompletableFuture());
      }
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              for (CompletableFuture<Result<Done>> a : answers) {
                if (a.join() instanceof Result.Failed<Done> f) {
                  return Optional.of(f);
                }
              }
              return Optional.empty();
            });
  }

  /** One that is busy, or does not serve the content any more, has done nothing. */
  static <T> Result<T> orLater(Result<T> answer) {
    return answer instanceof Result.Failed<T>(Errno errno, String detail) && errno == Errno.EBUSY
        ? Result.failed(Errno.EAGAIN, detail)
        : answer;
  }

  /** Nobody waits for the note to be taken back: to cut once more would change nothing. */
  private Result<FileDescription> finish(
      FileDescription d, PendingCut cut, Optional<Result.Failed<Done>> failure) {
    if (failure.isPresent()) {
      return failure.get().as();
    }
    var unused = end(cut);
    return Result.ok(new FileDescription(d.attributes(), d.xlocs(), Optional.empty()));
  }

  <T> CompletionStage<Result<T>> askVolume(Function<ActorRef<Result<T>>, VolumeCommand> command) {
    CompletionStage<Result<T>> answer = peers.askVolume(file.partition(), command, timeout);
    return answer.exceptionally(
        e -> Result.failed(Errno.EIO, "the volume of " + file + " did not answer"));
  }
}
