package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.succession.Succession.RollbackListener;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Write-back for the files of one volume. A write to a file that this mount holds exclusively
 * returns when it is in the journal, and a {@link BufferedWriteSender} takes it to the OSDs. Every
 * other write waits for the buffered ones and then for its OSDs. Confined to the gateway actor,
 * except that the mounting thread calls {@link #useJournal} and {@link #onRollback}.
 */
public final class DataWriteBack {
  /** How long a partial object waits for the next write; the timer may add a tenth of a second. */
  private static final Duration LINGER = Duration.ofMillis(10);

  /**
   * A buffered write is never withdrawn from {@link UncommittedWrites} as part of a failed attempt.
   */
  static final StripedIo.PartObserver NO_ATTEMPT = (osd, request, memory) -> answer -> {};

  private static final int MAX_CONNECTED_AHEAD = 8;

  private final OpenFileIo content;
  private final WriteMemoryBudget memory;
  private final WriteBackDelegationView leases;
  private final Predicate<OsdId> hasAmpleSpace;
  private final Set<DataWriteBackSafetyRule> rules;

  // Insertion order keeps simulations repeatable.
  private final Map<OsdId, OsdDirtyDataLimit> windows = new LinkedHashMap<>();
  private final Set<BufferedWriteSender> lingering = new LinkedHashSet<>();
  private final WriterReadCache readCache = new WriterReadCache(this::exclusiveSince);
  private boolean isLingerTimerSet;

  private volatile Optional<WriteJournal> journal = Optional.empty();
  private volatile RollbackListener rollbacks = (inode, current) -> {};
  private volatile boolean isEnabled;
  private boolean isClosed;

  /**
   * Creates an instance that buffers nothing until it has a journal.
   *
   * @param hasAmpleSpace false for an OSD that may soon be full, so that the write itself gets
   *     ENOSPC
   */
  public DataWriteBack(
      OpenFileIo content,
      WriteMemoryBudget memory,
      WriteBackDelegationView leases,
      Predicate<OsdId> hasAmpleSpace,
      Set<DataWriteBackSafetyRule> rules) {
    this.content = content;
    this.memory = memory;
    this.leases = leases;
    this.hasAmpleSpace = hasAmpleSpace;
    this.rules = rules;
  }

  /**
   * Keeps unsynced writes in a journal file from now on.
   *
   * @param buffers false if every write must still wait for its OSDs
   */
  public void useJournal(Supplier<Optional<JournalFile>> file, boolean buffers) {
    journal = memory.journalIn(file);
    journal.ifPresent(content.writeReplayer()::useJournal);
    isEnabled = buffers && journal.isPresent();
  }

  public void onRollback(RollbackListener listener) {
    rollbacks = listener;
  }

  /** Reports that the file's size or modification time may have gone back. */
  public void rolledBack(OpenInode open) {
    rollbacks.rolledBack(open.file().inode(), open.content()::written);
  }

  /** Identifies the current period of exclusive access to the file; 0 if there is none. */
  public long exclusiveSince(OpenInode open) {
    long inode = open.file().inode();
    return mayBuffer(inode) ? leases.soleWriterSince(inode) : 0;
  }

  /** Reads from the file, including the buffered writes. */
  public CompletionStage<Result<Integer>> read(
      OpenInode open, long offset, MemorySegment destination) {
    return readCache.read(
        open,
        offset,
        destination,
        () ->
            open.beforeRead(
                offset, destination.byteSize(), () -> content.read(open, offset, destination)));
  }

  /**
   * Sets the size as a buffered write would, if no server has to discard anything.
   *
   * @return false, with nothing changed, if the MRC must truncate the file
   */
  public boolean tryTruncate(OpenInode open, long sizeBytes) {
    return sizeBytes <= Attributes.MAX_SIZE_BYTES
        && open.content().mayTruncateLocally(exclusiveSince(open), sizeBytes)
        && content.growth().space().isPlaced(open, sizeBytes)
        && open.sender(this).truncate(sizeBytes);
  }

  // ---- writes

  /** Writes the whole segment, or fails with its own error or that of an earlier buffered write. */
  public CompletionStage<Result<Integer>> write(OpenInode open, long offset, MemorySegment source) {
    return then(
        tryBuffer(open, offset, source, () -> true),
        isBuffered ->
            isBuffered ? ok((int) source.byteSize()) : writeThrough(open, offset, source));
  }

  /**
   * Completes with false if the write has to be synchronous.
   *
   * @param confirm runs just before the data enters the journal, and may prevent that
   */
  CompletionStage<Result<Boolean>> tryBuffer(
      OpenInode open, long offset, MemorySegment source, BooleanSupplier confirm) {
    if (!isEnabled || offset > Attributes.MAX_SIZE_BYTES - source.byteSize()) {
      return ok(false);
    }
    long inode = open.file().inode();
    if (!mayBuffer(inode)) {
      if (leases.soleWriterSince(inode) != 0) {
        content.refreshInBackground(open);
      }
      return ok(false);
    }
    Write write =
        new Write(open, offset, new WritePayload(source), confirm, new CompletableFuture<>());
    content.writeReplayer().admitWrite(open, (int) source.byteSize(), () -> attempt(write, true));
    return write.done().whenComplete((result, failure) -> write.source().release());
  }

  private record Write(
      OpenInode open,
      long offset,
      WritePayload source,
      BooleanSupplier confirm,
      CompletableFuture<Result<Boolean>> done) {
    int length() {
      return (int) source.data().byteSize();
    }
  }

  private void attempt(Write write, boolean mayAskForVoucher) {
    try {
      if (!bufferOrWait(write, mayAskForVoucher)) {
        write.done().complete(Result.ok(false));
      }
    } catch (RuntimeException e) { // on a reply's thread, the exception would not reach the caller
      write.done().completeExceptionally(e);
    }
  }

  /** Returns false if the write has to be synchronous. */
  private boolean bufferOrWait(Write write, boolean mayAskForVoucher) {
    OpenInode open = write.open();
    FileWriteState.Target target = open.content().target();
    long end = write.offset() + write.length();
    if (!target.ready() || !mayBuffer(open.file().inode())) {
      return false;
    }
    if (!content.quotaVoucherClient().admits(open, target.epoch(), end)) {
      if (mayAskForVoucher) {
        withVoucher(write, target.epoch(), end);
      }
      return mayAskForVoucher;
    }
    if (!content.growth().admits(open, write.offset(), end)) {
      return false;
    }
    ReplicaLocationList layout = target.xlocs();
    List<ObjectRange> ranges = ObjectRange.of(layout.striping(), write.offset(), write.length());
    for (Map.Entry<OsdId, Long> share : bytesByOsd(layout, ranges).entrySet()) {
      if (!windows.containsKey(share.getKey())) {
        connectAhead(layout, ranges.getFirst().object());
        Optional.ofNullable(windows.get(layout.osdOf(0).store()))

            // A link to another site may be far slower.
            .filter(_ -> content.mrc().longestDistance().equals(NetworkDistance.LOCAL))
            .ifPresent(window(share.getKey())::startLike);
      }
      OsdDirtyDataLimit window = window(share.getKey());
      if (!window.admits(share.getValue()) || !hasAmpleSpace.test(share.getKey())) {
        return false;
      }
      if (window.waitIfFull(() -> attempt(write, true))) {
        sendLingering(); // these may be what fills the window
        return true;
      }
    }
    Optional<CompletableFuture<Void>> staging =
        write
            .source()
            .stage(
                ranges,
                layout.striping().objectSizeBytes(),
                memory,
                journal.orElseThrow(),
                content.mrc().mailbox());
    if (staging.isPresent()) {
      var unused = staging.get().whenComplete((staged, failure) -> attempt(write, true));
      return true;
    }
    BufferedWriteSender sender = open.sender(this);
    if (!write.confirm().getAsBoolean()
        || !sender.add(journal.orElseThrow(), target, write.offset(), ranges, write.source())) {
      return false;
    }
    readCache.written(open, write.offset(), write.source().data());
    write.done().complete(Result.ok(true));
    sender.pump();
    if (sender.hasTail()) {
      linger(sender);
    }
    return true;
  }

  /**
   * The first large write to each OSD may be synchronous, so their handshakes would run one by one.
   */
  private void connectAhead(ReplicaLocationList layout, long object) {
    if (object > 0) {
      layout.osdsFrom(object).stream()
          .map(OsdId::store)
          .filter(osd -> !windows.containsKey(osd))
          .limit(MAX_CONNECTED_AHEAD)
          .forEach(this::connect);
    }
  }

  private void withVoucher(Write write, int truncateEpoch, long end) {
    FileFlusher.call(
        () -> content.quotaVoucherClient().extend(write.open(), truncateEpoch, end),
        voucherResult -> {
          if (voucherResult instanceof Result.Failed<Done> f) {
            write.done().complete(f.as());
          } else {
            attempt(write, false);
          }
        });
  }

  private static Map<OsdId, Long> bytesByOsd(ReplicaLocationList layout, List<ObjectRange> ranges) {
    Map<OsdId, Long> bytes = new LinkedHashMap<>();
    ranges.forEach(
        r -> bytes.merge(layout.osdOf(r.object()).store(), (long) r.length(), Long::sum));
    return bytes;
  }

  /** Like {@link #write}, but returns only when the OSDs have the data. */
  public CompletionStage<Result<Integer>> writeThrough(
      OpenInode open, long offset, MemorySegment source) {
    return open.beforeChange(
        () -> measured(open, source, () -> content.write(open, offset, source), _ -> offset));
  }

  /** Whether a write is small enough to share a request with its sync. */
  public static boolean mayCarrySync(long bytes) {
    return bytes <= BufferedWriteSender.MAX_SYNCED_WRITE_BYTES;
  }

  /**
   * Runs a write that may be buffered, waits for the OSDs, and lets the write carry a sync. It
   * fails if writes are lost meanwhile, even if another call consumes their error.
   */
  public <T> CompletionStage<Result<T>> beforeSync(
      OpenInode open, Supplier<CompletionStage<Result<T>>> write) {
    int losses = open.losses();
    return then(
        write.get(),
        written ->
            open.drainBeforeSync()
                .thenApply(
                    r ->
                        open.losses() == losses
                            ? r
                            : open.withWriteError(OpenInode.lostWrites("file " + open.file())))
                .thenApply(r -> r.map(_ -> written)));
  }

  /**
   * Runs a synchronous write, which opens the window of an OSD that is new, or has been slow.
   *
   * @param offset returns the offset of the written data
   */
  <T> CompletionStage<Result<T>> measured(
      OpenInode open,
      MemorySegment source,
      Supplier<CompletionStage<Result<T>>> write,
      ToLongFunction<T> offset) {
    if (!isEnabled) {
      return write.get();
    }
    long startNanos = nanos();
    return map(
        write.get(),
        written -> {
          ReplicaLocationList layout = open.content().target().xlocs();
          bytesByOsd(
                  layout,
                  ObjectRange.of(
                      layout.striping(), offset.applyAsLong(written), (int) source.byteSize()))
              .forEach((osd, bytes) -> window(osd).measured(bytes, nanos() - startNanos));
          return written;
        });
  }

  /** One timer serves all files, so that small ones reach their OSD together. */
  private void linger(BufferedWriteSender sender) {
    lingering.add(sender);
    if (!isLingerTimerSet) {
      isLingerTimerSet = true;
      after(LINGER, () -> sendLingering(BufferedWriteSender::isSentWithBacklog));
    }
  }

  private void sendLingering() {
    sendLingering(sender -> false);
  }

  private void sendLingering(Predicate<BufferedWriteSender> waits) {
    isLingerTimerSet = false;
    List<BufferedWriteSender> due = lingering.stream().filter(waits.negate()).toList();
    due.forEach(lingering::remove);
    BatchingObjectIo.together(() -> due.forEach(BufferedWriteSender::sendTail));
  }

  // ---- life cycle

  /** To be called about once a second. */
  public void tick(Iterable<OpenInode> files) {
    journal.ifPresent(WriteJournal::trim);
    readCache.dropClosedFiles();
    // Timers end with their actor system, which a reconnect replaces.
    sendLingering();
    files.forEach(open -> open.sender().ifPresent(BufferedWriteSender::endPause));
    wakeWriters();
  }

  /** Stops sending and leaves the journal to the next mount. */
  public void close(Iterable<OpenInode> files) {
    isClosed = true;
    isEnabled = false;
    journal.ifPresent(WriteJournal::close);
    files.forEach(open -> open.sender().ifPresent(BufferedWriteSender::pump));
    wakeWriters();
  }

  // ---- for the senders

  /** Retries the writes that wait for a window, because their file may no longer be exclusive. */
  void wakeWriters() {
    List<OsdDirtyDataLimit> all = List.copyOf(windows.values());
    all.forEach(window -> window.takeWaiting(true).forEach(Runnable::run));
  }

  OsdDirtyDataLimit window(OsdId osd) {
    return windows.computeIfAbsent(osd.store(), o -> new OsdDirtyDataLimit(o.isSet()));
  }

  boolean mayBuffer(long inode) {
    return isEnabled
        && (isRuleEnabled(DataWriteBackSafetyRule.REQUIRE_SOLE_OPENER)
            ? leases.isExclusive(inode)
            : leases.soleWriterSince(inode) != 0);
  }

  /**
   * Reports the MRC's own values back to it, which only recalls the file from all other clients.
   */
  CompletionStage<Result<Done>> becomeSoleWriter(FileId file, Attributes visibleAttributes) {
    CompletionStage<Result<Attributes>> reported =
        content
            .mrc()
            .about(file.inode())
            .once(
                file.partition(),
                r ->
                    new VolumeCommand.ReportSize(
                        file.inode(),
                        visibleAttributes.truncateEpoch(),
                        0,
                        visibleAttributes.mtime(),
                        false,
                        r,
                        false,
                        Optional.of(0L)));
    return map(reported, attributes -> Done.DONE);
  }

  void after(Duration delay, Runnable action) {
    try {
      content.retry().timer().after(delay, action);
    } catch (IllegalStateException | RejectedExecutionException e) {
      // The actor system has ended: the client is closing, or a tick will follow on the next one.
    }
  }

  long nanos() {
    return content.retry().timer().nanos();
  }

  FileTime time() {
    return FileTime.of(content.clock().instant());
  }

  boolean isRuleEnabled(DataWriteBackSafetyRule rule) {
    return rules.contains(rule);
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Starts to connect to an OSD ahead of the first write, as a liveness probe does. */
  public void connect(OsdId osd) {
    boolean unused = content().io().isAlive(osd);
  }

  OpenFileIo content() {
    return content;
  }

  WriteMemoryBudget memory() {
    return memory;
  }

  WriteBackDelegationView leases() {
    return leases;
  }
}
