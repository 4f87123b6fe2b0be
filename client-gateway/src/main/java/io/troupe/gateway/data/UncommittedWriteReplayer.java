package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.FirstUnwrittenByte;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.WriteJournal;
import java.lang.foreign.MemorySegment;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains writes until a sync covers them, and replays them if an OSD restarts before that. The OSD
 * decides by their sequence numbers (ranks) which are missing and which are superseded. Confined to
 * the gateway actor, except for {@link #useJournal}.
 */
public final class UncommittedWriteReplayer {
  private static final Logger LOG = LoggerFactory.getLogger(UncommittedWriteReplayer.class);

  /** The limit of concurrent replays for one file and OSD. */
  private static final int MAX_IN_FLIGHT = 64;

  /** Errors that a retry would repeat. EAGAIN comes from an OSD that no longer has the file. */
  private static final Set<Errno> PERMANENT_ERRORS =
      EnumSet.of(Errno.EEXIST, Errno.ESTALE, Errno.EAGAIN);

  /** Keyed by the writes instead of the file, because a reopened file has different writes. */
  private record Key(UncommittedWrites writes, OsdId osd) {}

  private final StripedIo io;
  private final GatewayMailbox mailbox;
  private final WriteMemoryBudget memory;
  private final Map<Key, CompletableFuture<Result<Long>>> inFlight = new HashMap<>();

  /** OSDs whose last reply showed that they accept no replays. Writes to them are not copied. */
  private final Set<OsdId> withoutRanks = new HashSet<>();

  private volatile Optional<WriteJournal> journal = Optional.empty();

  /** Creates the replayer for all files of a volume. */
  public UncommittedWriteReplayer(StripedIo io, WriteMemoryBudget memory, GatewayMailbox mailbox) {
    this.io = io;
    this.mailbox = mailbox;
    this.memory = memory;
  }

  /** Keeps further copies in a journal that survives this process. */
  void useJournal(WriteJournal durable) {
    journal = Optional.of(durable);
  }

  /** Starts a write as soon as that many bytes fit into the memory budget. */
  void admitWrite(OpenInode open, int lengthBytes, Runnable write) {
    memory.whenAvailable(open.content().uncommitted(), lengthBytes, mailbox, write);
  }

  /**
   * Returns the observer for the parts of one write attempt; see {@link UncommittedWrites#failed}.
   */
  StripedIo.PartObserver writeObserver(OpenInode open) {
    return new WriteObserver(open);
  }

  private final class WriteObserver implements StripedIo.PartObserver {
    private final OpenInode open;
    private CompletionStage<?> latestCopy = CompletableFuture.completedFuture(true);

    WriteObserver(OpenInode open) {
      this.open = open;
    }

    @Override
    public Consumer<Result<ObjectIoResult>> onSent(
        OsdId osd, ObjectRequest request, MemorySegment bytes) {
      MemorySegment data = request.kind() == ObjectRequest.Kind.PUNCH ? MemorySegment.NULL : bytes;
      Optional<WriteMemoryBudget.Copy> entry =
          withoutRanks.contains(osd)
              ? Optional.empty()
              : memory.reserve(journal, (int) data.byteSize());
      CompletableFuture<Optional<WriteMemoryBudget.Copy>> copy =
          entry.isPresent()
              ? entry.get().fill(data, mailbox).toCompletableFuture()
              : CompletableFuture.completedFuture(entry);
      latestCopy = copy;
      return reply -> onReply(this, osd, request, copy.resultNow(), reply);
    }

    @Override
    public CompletionStage<?> dataReleased() {
      return latestCopy;
    }
  }

  private void onReply(
      WriteObserver attempt,
      OsdId osd,
      ObjectRequest request,
      Optional<WriteMemoryBudget.Copy> copy,
      Result<ObjectIoResult> reply) {
    if (!(reply instanceof Result.Ok<ObjectIoResult>(ObjectIoResult t))
        || (request instanceof ObjectRequest.AppendingWrite append && !append.isWritten(t))) {
      copy.ifPresent(WriteMemoryBudget.Copy::close);
      return;
    }
    if (t.sequence() == 0) {
      withoutRanks.add(osd);
    } else if (!withoutRanks.isEmpty()) {
      withoutRanks.remove(osd);
    }
    OpenInode open = attempt.open;
    UncommittedWrites uncommitted = open.content().uncommitted();
    boolean isJournaled = copy.isPresent() && !copy.get().isVolatile();
    boolean isRetained = copy.isPresent() && uncommitted.add(osd, request, copy.get(), attempt, t);
    if (!isRetained) {
      copy.ifPresent(WriteMemoryBudget.Copy::close);
      if (t.sequence() != 0 && memory.keepsCopies()) {
        uncommitted.notCopied(osd);
      }
    }
    open.content().acknowledged(osd, t.incarnation(), isRetained, isRetained && isJournaled);
    if (isRetained) {
      replayIfRestarted(open, osd, t.incarnation());
    }
  }

  /** Replays lost writes at once, so that other clients see again what they have seen before. */
  void replayIfRestarted(OpenInode open, OsdId osd, long incarnation) {
    if (open.content().uncommitted().needsReplay(osd, incarnation)) {
      var unused = replay(open, osd, incarnation);
    }
  }

  /** Returns the observer for the parts of one read. */
  ReadObserver readObserver(OpenInode open) {
    return new ReadObserver(open);
  }

  /** Detects OSDs that serve a read while they lack some of this client's writes. */
  final class ReadObserver implements StripedIo.PartObserver {
    private final OpenInode open;
    private final Map<OsdId, Long> staleOsds = new ConcurrentHashMap<>(0);

    /**
     * The replay count when the read began. The read may have missed replays that completed later.
     */
    private final long replayedAtStart;

    /** The newest truncate epoch in the OSDs' replies. */
    private int truncateEpoch;

    private final FirstUnwrittenByte unwritten;

    private ReadObserver(OpenInode open) {
      this.open = open;
      this.unwritten = new FirstUnwrittenByte(open.content().target().xlocs());
      this.replayedAtStart = open.content().uncommitted().replayed();
    }

    @Override
    public Consumer<Result<ObjectIoResult>> onSent(
        OsdId osd, ObjectRequest request, MemorySegment bytes) {
      return reply -> {
        if (reply instanceof Result.Ok<ObjectIoResult>(ObjectIoResult.Read t)) {
          truncateEpoch = Math.max(truncateEpoch, t.truncateEpoch());
          unwritten.onReply(request, t);
          UncommittedWrites uncommitted = open.content().uncommitted();
          if (t.acceptsReplays()
              && !uncommitted.isEmpty()
              && uncommitted.needsReplay(osd, t.incarnation())) {
            staleOsds.put(osd, t.incarnation());
          }
        }
      };
    }

    int truncateEpoch() {
      return truncateEpoch;
    }

    FirstUnwrittenByte unwritten() {
      return unwritten;
    }

    /** Whether the read has missed no lost write. */
    boolean isCurrent() {
      return staleOsds.isEmpty() && open.content().uncommitted().replayed() == replayedAtStart;
    }

    /**
     * Replays the missing writes, and completes with whether the read must be repeated. The next
     * flush reports any permanent loss.
     */
    CompletionStage<Result<Boolean>> replayMissing() {
      CompletionStage<Result<Boolean>> all = ok(!isCurrent());
      for (Map.Entry<OsdId, Long> e : staleOsds.entrySet()) {
        all = all.thenCombine(replay(open, e.getKey(), e.getValue()), ReadObserver::and);
      }
      return all;
    }

    private static Result<Boolean> and(Result<Boolean> others, Result<Long> outcome) {
      return outcome instanceof Result.Failed<Long> f && f.errno() != Errno.EEXIST
          ? f.as()
          : others;
    }
  }

  /**
   * Replays the writes that an OSD has lost.
   *
   * @param incarnation the OSD's current incarnation
   * @return the incarnation that has all writes; EEXIST if some are permanently lost; another
   *     failure if the replay must be retried
   */
  CompletionStage<Result<Long>> replay(OpenInode open, OsdId osd, long incarnation) {
    Key key = new Key(open.content().uncommitted(), osd);
    CompletableFuture<Result<Long>> completion = new CompletableFuture<>();
    CompletableFuture<Result<Long>> others = inFlight.putIfAbsent(key, completion);
    if (others != null) {
      return others;
    }
    replayRemaining(
            open, osd, new ReplayOutcome(incarnation, Optional.empty(), Optional.empty()), 0)
        .whenComplete(
            (result, failure) -> {
              inFlight.remove(key, completion);
              completion.complete(
                  failure == null ? result : Result.failed(Errno.EIO, String.valueOf(failure)));
            });
    return completion;
  }

  /**
   * The combined outcome of replayed writes.
   *
   * @param incarnation the incarnation in the last reply
   * @param lost a permanent failure, which does not stop the replay of other writes
   * @param failed a failure that must be retried
   */
  private record ReplayOutcome(
      long incarnation, Optional<Result<Long>> lost, Optional<Result<Long>> failed) {
    ReplayOutcome and(Result<Long> writeResult) {
      return switch (writeResult) {
        case Result.Ok<Long>(Long osdIncarnation) ->
            new ReplayOutcome(osdIncarnation, lost, failed);
        case Result.Failed<Long> f when f.errno() == Errno.EEXIST ->
            new ReplayOutcome(incarnation, Optional.of(writeResult), failed);
        case Result.Failed<Long> f ->
            new ReplayOutcome(incarnation, lost, Optional.of(writeResult));
      };
    }

    Result<Long> result() {
      return lost.or(() -> failed).orElse(Result.ok(incarnation));
    }
  }

  /** Replays batch after batch, until one incarnation has all writes. */
  private CompletionStage<Result<Long>> replayRemaining(
      OpenInode open, OsdId osd, ReplayOutcome before, long count) {
    List<UncommittedWrites.Replay> lost =
        before.failed().isPresent()
            ? List.of()
            : open.content().uncommitted().takeForReplay(osd, before.incarnation(), MAX_IN_FLIGHT);
    if (lost.isEmpty()) {
      if (count > 0) {
        LOG.info(
            "file={} osd={} writes={} event=written-again detail=\"replayed unsynced writes after an OSD restart or failover\"",
            open.file(),
            osd,
            count);
      }
      return CompletableFuture.completedFuture(before.result());
    }
    CompletionStage<ReplayOutcome> all = CompletableFuture.completedFuture(before);
    for (UncommittedWrites.Replay w : lost) {
      all = all.thenCombine(replayOne(open, osd, w), ReplayOutcome::and);
    }
    return all.thenCompose(outcome -> replayRemaining(open, osd, outcome, count + lost.size()));
  }

  private CompletionStage<Result<Long>> replayOne(
      OpenInode open, OsdId osd, UncommittedWrites.Replay replay) {
    UncommittedWrites uncommitted = open.content().uncommitted();
    UncommittedWrites.Write w = replay.write();
    CompletionStage<Result<ObjectIoResult>> sent;
    try {
      sent = io.replay(osd, replay.request(), w.bytes());
    } catch (RuntimeException e) { // the client was closed meanwhile, and has no timer any more
      sent = CompletableFuture.failedStage(e);
    }
    return sent.handle(
        (result, failure) -> {
          if (result instanceof Result.Ok<ObjectIoResult>(ObjectIoResult t) && t.sequence() != 0) {
            uncommitted.replayed(w, t);
            return Result.ok(t.incarnation());
          }
          if (result instanceof Result.Failed<ObjectIoResult> f
              && PERMANENT_ERRORS.contains(f.errno())) {
            boolean isLost = f.errno() != Errno.ESTALE; // the data of a deleted file is not needed
            if (isLost) { // the next flush counts this loss
              open.content().logged().lost(open.losses() + 1);
            }
            if (uncommitted.abandonReplay(w, isLost)) {
              LOG.warn(
                  "file={} osd={} event=not-written-again cause=\"{}\"",
                  open.file(),
                  osd,
                  f.detail());
            }
            return isLost ? Result.failed(Errno.EEXIST, f.detail()) : f.as();
          }
          uncommitted.replayFailed(w);
          return result instanceof Result.Failed<ObjectIoResult> f
              ? f.as()
              : Result.failed(Errno.EIO, "OSD " + osd + ": " + failure);
        });
  }
}
