package io.troupe.mrc.file;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The steps of a truncate, each idempotent. All OSDs are probed; the Volume commits the new epoch
 * and size with a pending marker; the OSDs truncate; the File persists its removal. While an OSD is
 * unreachable, busy or changing master, waiting clients get EAGAIN and retry.
 */
final class TruncateCoordinator {
  /** No replica has an older epoch, so a truncate with this one is a no-op. */
  private static final int NO_EPOCH = 0;

  /** Divides the timeout: two steps wait for OSDs, and the reply must come within the total. */
  private static final int STEPS = 3;

  /** Continues a truncate once all writers know of it. */
  record NoticeEnded(Runnable resume) implements FileCommand.Local {}

  private final FileId file;
  private final FileServices peers;
  private final Duration timeout;

  /** Truncates up to this epoch need no {@link #awaitNotice}. */
  private final AtomicInteger noticedEpoch = new AtomicInteger();

  TruncateCoordinator(FileId file, FileServices peers, Duration timeout) {
    this.file = file;
    this.peers = peers;
    this.timeout = timeout;
  }

  FileId file() {
    return file;
  }

  FileServices peers() {
    return peers;
  }

  Duration timeout() {
    return timeout;
  }

  /**
   * Runs a truncate, or resumes one that an earlier attempt has committed. The truncate stays
   * pending if an OSD cannot apply it yet. Pass the result through {@link #clientReply}.
   */
  CompletionStage<Result<AttributesAndLayout>> begin(FileCommand.Truncate t) {
    long holder = t.attempt().holder(); // an exclusive writer keeps its delegation
    return this.<AttributesAndLayout>askVolume(
            r ->
                holder == 0
                    ? new VolumeCommand.Describe(file.inode(), r)
                    : new VolumeCommand.Held(holder, new VolumeCommand.Describe(file.inode(), r)))
        .thenApply(found -> t.knowsSpans() ? found : unlessSpread(found))
        .thenCompose(
            found ->
                found instanceof Result.Ok<AttributesAndLayout>(var d)
                    ? awaitNotice(d).thenCompose(_ -> probeAndCommit(t, d))
                    : unlessCommitted(t, found))
        .thenCompose(this::tryFinish);
  }

  /**
   * Makes the client retry a pending truncate if another client has the file open. That client may
   * still use the old epoch, so the lagging OSD would accept its writes and discard them later.
   * Clients that open the file from now on see the pending truncate, and complete it first.
   */
  static Result<AttributesAndLayout> clientReply(Result<AttributesAndLayout> begun) {
    return begun instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
            && d.truncatePending()
            && !d.hasNoOtherOpener()
        ? Result.failed(
            Errno.EAGAIN,
            "an OSD is offline, slow or full and has not truncated the file yet, which another"
                + " client may have open")
        : begun;
  }

  /** An older client sends the truncate of O_TRUNC along with its open, which is refused. */
  private Result<AttributesAndLayout> unlessSpread(Result<AttributesAndLayout> found) {
    return found instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
            && d.xlocs().filter(ReplicaLocationList::isSpread).isPresent()
        ? Result.failed(
            Errno.EOPNOTSUPP,
            "file "
                + file.inode()
                + " has grown onto further OSDs; upgrade this client to release 0.4 or later")
        : found;
  }

  private static boolean isUnknown(Result<AttributesAndLayout> committed) {
    return committed instanceof Result.Failed<AttributesAndLayout> f && f.errno() == Errno.EAGAIN;
  }

  /** Returns a failure, or the result of an earlier attempt of the truncate. */
  private CompletionStage<Result<AttributesAndLayout>> unlessCommitted(
      FileCommand.Truncate t, Result<AttributesAndLayout> failure) {
    return t.attempt().again()
        ? commitTruncate(t, true, 0)
            .thenApply(committed -> isUnknown(committed) ? failure : committed)
        : CompletableFuture.completedFuture(failure);
  }

  private CompletionStage<Result<AttributesAndLayout>> probeAndCommit(
      FileCommand.Truncate t, AttributesAndLayout d) {
    if (d.pendingCut().isPresent()) {
      return completePending(d, d.pendingCut().get())
          .thenCompose(
              failure ->
                  failure.isEmpty() ? commitWithAll(t, d) : unlessCommitted(t, failure.get().as()));
    }
    return probe(d)
        .thenCompose(
            failures -> failures.isEmpty() ? commitWithAll(t, d) : commitWithout(t, d, failures));
  }

  private CompletionStage<Result<AttributesAndLayout>> commitWithAll(
      FileCommand.Truncate t, AttributesAndLayout before) {
    return commitTruncate(t, false, 0)
        .thenApply(
            committed -> {
              // An earlier attempt may have overtaken this one, and dropped parts.
              if (committed instanceof Result.Ok<AttributesAndLayout>(var d)
                  && d.xlocs().equals(before.xlocs())) {
                markNoticed(d);
              }
              return committed;
            });
  }

  /** Drops unreachable parts from the layout, if they lie beyond the old and the new size. */
  private CompletionStage<Result<AttributesAndLayout>> commitWithout(
      FileCommand.Truncate t, AttributesAndLayout d, Map<OsdId, Result.Failed<Done>> failures) {
    ReplicaLocationList layout = d.xlocs().orElseThrow();
    long used =
        Math.max(
            Math.max(t.sizeBytes(), t.writtenBytes()),
            Math.max(d.attributes().sizeBytes(), layout.permanentBytes()));
    Optional<Result.Failed<Done>> needed =
        layout.osdsInUse(used).stream()
            .flatMap(part -> Stream.ofNullable(failures.get(part)))
            .findFirst();
    if (needed.isPresent()) {
      return unlessCommitted(t, needed.get().as());
    }
    long from =
        failures.keySet().stream()
            .mapToLong(part -> layout.nextObject(layout.osds().indexOf(part), 0))
            .min()
            .orElseThrow();
    return commitTruncate(t, false, from);
  }

  /**
   * Waits until all writers know of a pending truncate that may have dropped parts, because those
   * still accept writes with the old epoch. The pending marker outlasts the wait, so a new entity
   * repeats it.
   */
  private CompletionStage<Void> awaitNotice(AttributesAndLayout d) {
    CompletableFuture<Done> known = new CompletableFuture<>();
    if (d.pendingCut().isPresent()
        && d.attributes().truncateEpoch() > noticedEpoch.get()
        && d.xlocs().filter(l -> l.osdsInUse().size() < l.osds().size()).isPresent()) {
      peers.tellSelf(FileCommand.TRUNCATE_NOTICE, new NoticeEnded(() -> known.complete(Done.DONE)));
    } else {
      known.complete(Done.DONE);
    }
    return known.thenRun(() -> markNoticed(d));
  }

  private void markNoticed(AttributesAndLayout d) {
    noticedEpoch.accumulateAndGet(d.attributes().truncateEpoch(), Math::max);
  }

  private CompletionStage<Map<OsdId, Result.Failed<Done>>> probe(AttributesAndLayout d) {
    return truncateOsds(d, new PendingTruncate(NO_EPOCH, 0), nextEpoch(d));
  }

  private static Optional<Result.Failed<Done>> first(Map<OsdId, Result.Failed<Done>> failures) {
    return failures.values().stream().findFirst();
  }

  private static int nextEpoch(AttributesAndLayout d) {
    return d.attributes().truncateEpoch() + 1;
  }

  /**
   * Repeats a pending truncate and clears it, before a new one inherits its size. The marker may be
   * stale: an MRC crash can lose its removal, after clients have written and synced beyond that
   * size. Only a truncate that an OSD refuses is known to be unfinished, and stays pending.
   */
  private CompletionStage<Optional<Result.Failed<Done>>> completePending(
      AttributesAndLayout d, PendingTruncate truncation) {
    return truncateOsds(d, truncation, nextEpoch(d))
        .thenApply(TruncateCoordinator::first)
        .thenCompose(
            failure -> {
              if (failure.isEmpty()) {
                return end(truncation)
                    .thenApply(
                        ended ->
                            ended instanceof Result.Failed<Attributes> f
                                ? Optional.of(f.<Done>as())
                                : Optional.empty());
              }
              return failure.get().errno() == Errno.EAGAIN
                  ? CompletableFuture.completedFuture(failure)
                  : probe(d).thenApply(TruncateCoordinator::first);
            });
  }

  private CompletionStage<Result<Attributes>> end(PendingTruncate truncation) {
    return peers.persist(new FileStateChange.TruncateApplied(truncation.truncateEpoch()));
  }

  private CompletionStage<Result<AttributesAndLayout>> commitTruncate(
      FileCommand.Truncate t, boolean repeats, long unusedFromObject) {
    return askVolume(
        r ->
            new VolumeCommand.Once(
                t.attempt(),
                new VolumeCommand.BeginTruncate(
                    file.inode(),
                    t.sizeBytes(),
                    t.session(),
                    t.writtenBytes(),
                    r,
                    repeats,
                    t.gaplessFrom(),
                    t.gaplessEpoch(),
                    unusedFromObject)));
  }

  CompletionStage<Result<AttributesAndLayout>> describe() {
    return askVolume(r -> new VolumeCommand.Describe(file.inode(), r));
  }

  /** Completes any pending truncate, and then describes the file. */
  CompletionStage<Result<AttributesAndLayout>> finish() {
    return describe().thenCompose(this::finishIfPending);
  }

  /** Like {@link #finish()}, but with no client waiting: a failed truncate just stays pending. */
  CompletionStage<Result<AttributesAndLayout>> finishInBackground() {
    return describe().thenCompose(this::tryFinish);
  }

  private CompletionStage<Result<AttributesAndLayout>> tryFinish(
      Result<AttributesAndLayout> described) {
    return finishIfPending(described)
        .thenApply(
            truncation ->
                truncation instanceof Result.Ok<AttributesAndLayout> ? truncation : described);
  }

  CompletionStage<Result<AttributesAndLayout>> finishIfPending(
      Result<AttributesAndLayout> described) {
    if (described instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
        && d.pendingCut().isPresent()) {
      PendingTruncate truncation = d.pendingCut().get();
      return awaitNotice(d)
          .thenCompose(_ -> truncateOsds(d, truncation, NO_EPOCH))
          .thenApply(outcome -> finish(d, truncation, first(outcome)));
    }
    return CompletableFuture.completedFuture(described);
  }

  /**
   * Sends the truncate to all parts in use, and returns the failures.
   *
   * @param nextEpoch announces the truncate that is committed next, or is {@link #NO_EPOCH}
   */
  private CompletionStage<Map<OsdId, Result.Failed<Done>>> truncateOsds(
      AttributesAndLayout d, PendingTruncate truncation, int nextEpoch) {
    Map<OsdId, CompletableFuture<Result<Done>>> answers = new LinkedHashMap<>();
    for (OsdId osd : d.xlocs().map(ReplicaLocationList::osdsInUse).orElse(List.of())) {
      CompletionStage<Result<Done>> answer =
          peers.askReplica(
              osd,
              file,
              (ActorRef<Result<Done>> r) ->
                  new ReplicaCommand.Truncate(
                      truncation.truncateEpoch(),
                      truncation.sizeBytes(),
                      d.xlocs().orElseThrow().first(),
                      r,
                      0,
                      nextEpoch),
              timeout.dividedBy(STEPS));
      answers.put(
          osd,
          answer
              .exceptionally(
                  e ->
                      Result.failed(
                          Errno.EAGAIN, "OSD " + osd.store() + " of " + file + " is unreachable"))
              .thenApply(TruncateCoordinator::busyAsRetry)
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              Map<OsdId, Result.Failed<Done>> failures = new LinkedHashMap<>();
              for (var answer : answers.entrySet()) {
                if (answer.getValue().join() instanceof Result.Failed<Done> f) {
                  failures.put(answer.getKey(), f);
                }
              }
              return failures;
            });
  }

  /** Maps EBUSY to EAGAIN: an OSD that is busy or no longer serves the data has done nothing. */
  static <T> Result<T> busyAsRetry(Result<T> answer) {
    return answer instanceof Result.Failed<T>(Errno errno, String detail) && errno == Errno.EBUSY
        ? Result.failed(Errno.EAGAIN, detail)
        : answer;
  }

  /** Clears the pending marker without waiting, since repeating the truncate is harmless. */
  private Result<AttributesAndLayout> finish(
      AttributesAndLayout d, PendingTruncate truncation, Optional<Result.Failed<Done>> failure) {
    if (failure.isPresent()) {
      return failure.get().as();
    }
    var unused = end(truncation);
    return Result.ok(
        new AttributesAndLayout(d.attributes(), d.xlocs(), Optional.empty())
            .withGaplessBytes(d.gaplessBytes()));
  }

  <T> CompletionStage<Result<T>> askVolume(Function<ActorRef<Result<T>>, VolumeCommand> command) {
    CompletionStage<Result<T>> answer = peers.askVolume(file.partition(), command, timeout);
    return answer.exceptionally(e -> unanswered(file));
  }

  /** Whether a step of this file may succeed if it is simply repeated. */
  boolean isTransient(Result.Failed<?> failure) {
    return failure.errno() == Errno.EAGAIN || failure.equals(unanswered(file));
  }

  static <T> Result<T> unanswered(FileId file) {
    return Result.failed(Errno.EIO, "the MRC that serves file " + file + " did not answer");
  }
}
