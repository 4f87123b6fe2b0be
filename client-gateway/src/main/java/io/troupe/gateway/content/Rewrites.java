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
 * Keeps what is written until a sync has covered it, and writes it again where an OSD has begun
 * anew before that. Which of it is still missing, and what is newer, the OSD knows ({@code
 * osd.replica.Ranks}). Thread-safe.
 */
public final class Rewrites {
  private static final Logger LOG = LoggerFactory.getLogger(Rewrites.class);

  /** Under way at a time, of one file to one OSD. */
  private static final int AT_ONCE = 64;

  /** Whoever asks again is told the same; EAGAIN by an OSD that has not got the file any more. */
  private static final Set<Errno> IS_OVER = EnumSet.of(Errno.EEXIST, Errno.ESTALE, Errno.EAGAIN);

  /** Not of the file: whoever opens it anew has other writes. */
  private record Key(KeptWrites of, OsdId osd) {}

  private final StripedIo io;
  private final KeptMemory memory;
  private final Map<Key, CompletableFuture<Result<Long>>> underWay = new ConcurrentHashMap<>();

  /** That take nothing again, by what they have answered last: what they get need not be copied. */
  private final Set<OsdId> withoutRanks = ConcurrentHashMap.newKeySet();

  private volatile Optional<WriteJournal> journal = Optional.empty();

  /** For all files of a volume. */
  public Rewrites(StripedIo io, KeptMemory memory) {
    this.io = io;
    this.memory = memory;
  }

  /** Keeps further copies in a journal that survives this process. */
  void keepIn(WriteJournal durable) {
    journal = Optional.of(durable);
  }

  /** Begins a write when there is room for so many bytes. */
  void begin(OpenInode open, int lengthBytes, Runnable write) {
    memory.whenRoom(open.content().kept(), lengthBytes, write);
  }

  /** To be told of the parts of an attempt to write; see {@link KeptWrites#failed}. */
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

  /** Who appends may only have been told the place. */
  private static boolean isWritten(ObjectRequest r, Transfer t) {
    return r.append()
        .map(
            a ->
                ObjectPosition.offset(t.end(), a.objectSizeBytes())
                    == r.object() * a.objectSizeBytes() + r.offsetInObject())
        .orElse(true);
  }

  /** To be told of the parts of a read. */
  Reads reads(OpenInode open) {
    return new Reads(open);
  }

  /** Who has answered a read, and does not have all that was written. */
  final class Reads implements StripedIo.Parts {
    private final OpenInode open;
    private final Map<OsdId, Long> behind = new ConcurrentHashMap<>(0);

    /** What was sent before one of them was done may have missed it. */
    private final long rewritten;

    /** The newest that an OSD knows of. */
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

    /** Whether nothing has to be written again. */
    boolean isWhole() {
      return behind.isEmpty() && open.content().kept().rewritten() == rewritten;
    }

    /**
     * Whether it is to be read again, since what was missing is there now. What is lost for good is
     * told by the next flush.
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
   * Writes again what an OSD has lost.
   *
   * @param incarnation that it is now
   * @return the incarnation that has all of it; EEXIST where some is lost for good; another failure
   *     where it is still to be done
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
   * What writes have come to.
   *
   * @param incarnation of the last answer
   * @param lost one that is lost for good: it keeps no other one from being made again
   * @param failed one that is still to be made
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

  /** And what is left after these, until it is all in one incarnation. */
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
            boolean isLost = f.errno() != Errno.ESTALE; // of a deleted file nobody needs it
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
