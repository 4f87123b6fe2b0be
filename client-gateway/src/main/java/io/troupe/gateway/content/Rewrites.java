package io.troupe.gateway.content;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectPosition;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.WriteJournal;
import java.lang.foreign.MemorySegment;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains writes until a sync covers them, and replays them if an OSD restarts before that. The OSD
 * decides by their sequence numbers (ranks) which are missing and which are superseded.
 * Thread-safe.
 */
public final class Rewrites {
  private static final Logger LOG = LoggerFactory.getLogger(Rewrites.class);

  /** The limit of concurrent replays for one file and OSD. */
  private static final int AT_ONCE = 64;

  /** Errors that a retry would repeat. EAGAIN comes from an OSD that no longer has the file. */
  private static final Set<Errno> IS_OVER = EnumSet.of(Errno.EEXIST, Errno.ESTALE, Errno.EAGAIN);

  /** Keyed by the writes instead of the file, because a reopened file has different writes. */
  private record Key(KeptWrites of, OsdId osd) {}

  private final StripedIo io;
  private final KeptMemory memory;
  private final Map<Key, CompletableFuture<Result<Long>>> underWay = new ConcurrentHashMap<>();

  /** OSDs whose last reply showed that they accept no replays. Writes to them are not copied. */
  private final Set<OsdId> withoutRanks = ConcurrentHashMap.newKeySet();

  private volatile Optional<WriteJournal> journal = Optional.empty();

  /** Creates the replayer for all files of a volume. */
  public Rewrites(StripedIo io, KeptMemory memory) {
    this.io = io;
    this.memory = memory;
  }

  /** Keeps further copies in a journal that survives this process. */
  void keepIn(WriteJournal durable) {
    journal = Optional.of(durable);
  }

  /** Starts a write as soon as that many bytes fit into the memory budget. */
  void begin(OpenInode open, int lengthBytes, Runnable write) {
    memory.whenRoom(open.content().kept(), lengthBytes, write);
  }

  /** Returns the observer for the parts of one write attempt; see {@link KeptWrites#failed}. */
  StripedIo.Parts writes(OpenInode open) {
    return new Writes(open);
  }

  private final class Writes implements StripedIo.Parts {
    private final OpenInode open;

    Writes(OpenInode open) {
      this.open = open;
    }

    @Override
    public Consumer<Result<Transfer>> sent(OsdId osd, ObjectRequest request, MemorySegment bytes) {
      Optional<KeptMemory.Copy> copy =
          withoutRanks.contains(osd)
              ? Optional.empty()
              : memory.copy(
                  journal, request.kind() == ObjectRequest.Kind.PUNCH ? MemorySegment.NULL : bytes);
      return answer -> answered(this, osd, request, copy, answer);
    }
  }

  private void answered(
      Writes attempt,
      OsdId osd,
      ObjectRequest request,
      Optional<KeptMemory.Copy> copy,
      Result<Transfer> answer) {
    if (!(answer instanceof Result.Ok<Transfer>(Transfer t)) || !isWritten(request, t)) {
      copy.ifPresent(KeptMemory.Copy::close);
      return;
    }
    if (t.rank() == 0) {
      withoutRanks.add(osd);
    } else if (!withoutRanks.isEmpty()) {
      withoutRanks.remove(osd);
    }
    OpenInode open = attempt.open;
    KeptWrites kept = open.content().kept();
    boolean isJournaled = copy.isPresent() && !copy.get().isVolatile();
    boolean isKept = copy.isPresent() && kept.add(osd, request, copy.get(), attempt, t);
    if (!isKept) {
      copy.ifPresent(KeptMemory.Copy::close);
    }
    open.content().acknowledged(osd, t.incarnation(), isKept, isKept && isJournaled);
    if (isKept) {
      replayIfRestarted(open, osd, t.incarnation());
    }
  }

  /** Replays lost writes at once, so that other clients see again what they have seen before. */
  void replayIfRestarted(OpenInode open, OsdId osd, long incarnation) {
    if (open.content().kept().isBehind(osd, incarnation)) {
      var unused = make(open, osd, incarnation);
    }
  }

  /** Returns false for an append to which the OSD has only replied with another offset. */
  private static boolean isWritten(ObjectRequest r, Transfer t) {
    return r.append()
        .map(
            a ->
                ObjectPosition.offset(t.end(), a.objectSizeBytes())
                    == r.object() * a.objectSizeBytes() + r.offsetInObject())
        .orElse(true);
  }

  /** Returns the observer for the parts of one read. */
  Reads reads(OpenInode open) {
    return new Reads(open);
  }

  /** Detects OSDs that serve a read while they lack some of this client's writes. */
  final class Reads implements StripedIo.Parts {
    private final OpenInode open;
    private final Map<OsdId, Long> behind = new ConcurrentHashMap<>(0);

    /**
     * The replay count when the read began. The read may have missed replays that completed later.
     */
    private final long rewritten;

    /** The newest truncate epoch in the OSDs' replies. */
    private final AtomicInteger truncateEpoch = new AtomicInteger();

    private Reads(OpenInode open) {
      this.open = open;
      this.rewritten = open.content().kept().rewritten();
    }

    @Override
    public Consumer<Result<Transfer>> sent(OsdId osd, ObjectRequest request, MemorySegment bytes) {
      return answer -> {
        if (answer instanceof Result.Ok<Transfer>(Transfer t)) {
          truncateEpoch.accumulateAndGet((int) t.end(), Math::max);
          KeptWrites kept = open.content().kept();
          if (t.rank() != 0 && !kept.isEmpty() && kept.isBehind(osd, t.incarnation())) {
            behind.put(osd, t.incarnation());
          }
        }
      };
    }

    int truncateEpoch() {
      return truncateEpoch.get();
    }

    /** Whether the read has missed no lost write. */
    boolean isWhole() {
      return behind.isEmpty() && open.content().kept().rewritten() == rewritten;
    }

    /**
     * Replays the missing writes, and completes with whether the read must be repeated. The next
     * flush reports any permanent loss.
     */
    CompletionStage<Result<Boolean>> makeUp() {
      CompletionStage<Result<Boolean>> all =
          CompletableFuture.completedFuture(Result.ok(!isWhole()));
      for (Map.Entry<OsdId, Long> e : behind.entrySet()) {
        all = all.thenCombine(make(open, e.getKey(), e.getValue()), Reads::and);
      }
      return all;
    }

    private static Result<Boolean> and(Result<Boolean> others, Result<Long> made) {
      return made instanceof Result.Failed<Long> f && f.errno() != Errno.EEXIST ? f.as() : others;
    }
  }

  /**
   * Replays the writes that an OSD has lost.
   *
   * @param incarnation the OSD's current incarnation
   * @return the incarnation that has all writes; EEXIST if some are permanently lost; another
   *     failure if the replay must be retried
   */
  CompletionStage<Result<Long>> make(OpenInode open, OsdId osd, long incarnation) {
    Key key = new Key(open.content().kept(), osd);
    CompletableFuture<Result<Long>> mine = new CompletableFuture<>();
    CompletableFuture<Result<Long>> others = underWay.putIfAbsent(key, mine);
    if (others != null) {
      return others;
    }
    some(open, osd, new Made(incarnation, Optional.empty(), Optional.empty()), 0)
        .whenComplete(
            (result, failure) -> {
              underWay.remove(key, mine);
              mine.complete(
                  failure == null ? result : Result.failed(Errno.EIO, String.valueOf(failure)));
            });
    return mine;
  }

  /**
   * The combined outcome of replayed writes.
   *
   * @param incarnation the incarnation in the last reply
   * @param lost a permanent failure, which does not stop the replay of other writes
   * @param failed a failure that must be retried
   */
  private record Made(
      long incarnation, Optional<Result<Long>> lost, Optional<Result<Long>> failed) {
    Made and(Result<Long> one) {
      return switch (one) {
        case Result.Ok<Long>(Long by) -> new Made(by, lost, failed);
        case Result.Failed<Long> f when f.errno() == Errno.EEXIST ->
            new Made(incarnation, Optional.of(one), failed);
        case Result.Failed<Long> f -> new Made(incarnation, lost, Optional.of(one));
      };
    }

    Result<Long> result() {
      return lost.or(() -> failed).orElse(Result.ok(incarnation));
    }
  }

  /** Replays batch after batch, until one incarnation has all writes. */
  private CompletionStage<Result<Long>> some(OpenInode open, OsdId osd, Made before, long count) {
    List<KeptWrites.Again> lost =
        before.failed().isPresent()
            ? List.of()
            : open.content().kept().lostTo(osd, before.incarnation(), AT_ONCE);
    if (lost.isEmpty()) {
      if (count > 0) {
        LOG.info("file={} osd={} writes={} event=written-again", open.file(), osd, count);
      }
      return CompletableFuture.completedFuture(before.result());
    }
    CompletionStage<Made> all = CompletableFuture.completedFuture(before);
    for (KeptWrites.Again w : lost) {
      all = all.thenCombine(one(open, osd, w), Made::and);
    }
    return all.thenCompose(made -> some(open, osd, made, count + lost.size()));
  }

  private CompletionStage<Result<Long>> one(OpenInode open, OsdId osd, KeptWrites.Again again) {
    KeptWrites kept = open.content().kept();
    KeptWrites.Write w = again.write();
    CompletionStage<Result<Transfer>> sent;
    try {
      sent = io.again(osd, again.request(), w.bytes());
    } catch (RuntimeException e) { // the client was closed meanwhile, and has no timer any more
      sent = CompletableFuture.failedStage(e);
    }
    return sent.handle(
        (result, failure) -> {
          if (result instanceof Result.Ok<Transfer>(Transfer t) && t.rank() != 0) {
            kept.rewritten(w, t);
            return Result.ok(t.incarnation());
          }
          if (result instanceof Result.Failed<Transfer> f && IS_OVER.contains(f.errno())) {
            boolean isLost = f.errno() != Errno.ESTALE; // the data of a deleted file is not needed
            if (isLost) { // the next flush counts this loss
              open.content().logged().lost(open.losses() + 1);
            }
            if (kept.givenUp(w, isLost)) {
              LOG.warn(
                  "file={} osd={} event=not-written-again cause=\"{}\"",
                  open.file(),
                  osd,
                  f.detail());
            }
            return isLost ? Result.failed(Errno.EEXIST, f.detail()) : f.as();
          }
          kept.notRewritten(w);
          return result instanceof Result.Failed<Transfer> f
              ? f.as()
              : Result.failed(Errno.EIO, "OSD " + osd + ": " + failure);
        });
  }
}
