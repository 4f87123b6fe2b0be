package io.troupe.gateway.data;

import io.troupe.actors.errors.Done;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The client's state of an open file that the cluster may not have yet: the size and time of its
 * writes, and the OSDs that have not synced them. It has no futures, clock or I/O.
 *
 * <p>Confined to the gateway actor. Other threads read only the immutable {@link #published} state
 * and {@link #losses()}.
 */
public final class FileWriteState {

  /** The largest plausible skew between synchronized clocks. */
  private static final int MAX_DRIFT_SECONDS = 10;

  /**
   * The location and epoch to which reads and writes are addressed.
   *
   * @param ready false if some OSDs may not have applied a known truncate yet, so that they would
   *     accept a write and then discard it, or if the location must first be fetched from the MRC
   * @param losses see {@link #recordLoss}
   */
  public record Target(ReplicaLocationList xlocs, int epoch, boolean ready, int losses) {}

  /** A size report for the MRC; see {@link io.troupe.actors.volume.VolumeCommand.ReportSize}. */
  record SizeReport(
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      Optional<FileTime> setsMark,
      Optional<FileTime> removesMark,
      long gaplessFrom) {}

  private final FlushSafetyRules rules;
  private final CachedLayout layout;
  private long sizeBytes;
  private int truncateEpoch;

  /** The newest truncate epoch that all OSDs are known to have applied. Writes carry it. */
  private int completedEpoch;

  /** Some OSD may still have to truncate the data beyond this offset. */
  private long readLimitBytes;

  /** The location or the truncate epoch may be outdated; see {@link #invalidateLocation}. */
  private boolean needsDescription;

  private FileTime mtime;

  /** The time of this client's last write. Attributes with an older ctime predate its report. */
  private FileTime writtenAt = FileTime.EPOCH;

  /** The latest ctime that the MRC has returned. Later writes get a newer time. */
  private FileTime changedAt;

  /** The ctime in the MRC's last reply. It falls if a writer's clock was ahead. */
  private FileTime lastSeenCtime;

  private long observedChanges;

  /** Whether the MRC's last reply had the set-user-id or set-group-id bit. */
  private boolean privileged;

  /** A write must clear the file's privileges, and this has not been reported to the MRC. */
  private boolean clearsPrivileges;

  private boolean sizeUnreported;
  private boolean mtimeUnreported;

  /** A report is in flight. Until the MRC replies, the local state takes precedence. */
  private boolean reporting;

  private final Map<OsdId, UnsyncedWriteSummary> unsynced = new HashMap<>();
  private final UncommittedWrites uncommitted = new UncommittedWrites();
  private final UnjournaledWriteTracker logged;
  private final DirtyFileSizeFlag mark = new DirtyFileSizeFlag();
  private int writesInFlight;
  private long writesDone;
  private long unbufferedChanges;

  /** See {@link #markEmptyBeyondSize}. */
  private long emptyBeyondSizeSince;

  /** The highest end offset of the writes in flight. */
  private long inFlightEndOffset;

  /** There are buffered writes that no OSD has acknowledged. */
  private boolean hasBufferedWrites;

  /** The only buffered write carries the sync of an fsync. */
  private boolean hasAttachedSync;

  /** Caps the reported size while writes are buffered, so that the MRC has no size without data. */
  private long reportLimitBytes = Long.MAX_VALUE;

  /** The largest size that the MRC has shown in this truncate epoch. */
  private long confirmedBytes;

  private final WrittenRuns writtenRuns = new WrittenRuns();

  /** Unwritten bytes from this offset on are known to be holes, until the next truncate. */
  private long holesFromBytes;

  /** The truncate epoch for which the MRC has stored that this client punches holes. */
  private int holesAnnouncedEpoch = -1;

  private int truncatesInFlight;
  private int losses;

  /** Rebuilt when a component changes, so that reads and writes share one instance. */
  private volatile Target target;

  private volatile PublishedFileState published;

  FileWriteState(AttributesAndLayout d, FlushSafetyRules rules) {
    this(d, rules, () -> UnsyncedLog.NONE);
  }

  FileWriteState(AttributesAndLayout d, FlushSafetyRules rules, Supplier<UnsyncedLog> log) {
    this.logged = new UnjournaledWriteTracker(d.attributes().inode(), log);
    this.rules = rules;
    ReplicaLocationList xlocs =
        d.xlocs()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "inode " + d.attributes().inode() + " is not a regular file"));
    this.sizeBytes = d.attributes().sizeBytes();
    this.confirmedBytes = sizeBytes;
    this.layout = new CachedLayout(xlocs, sizeBytes);
    this.truncateEpoch = d.attributes().truncateEpoch();
    this.completedEpoch = d.truncatePending() ? truncateEpoch - 1 : truncateEpoch;
    this.readLimitBytes = readLimitOf(d);
    this.holesFromBytes = holesFrom(d);
    this.mtime = d.attributes().mtime();
    this.changedAt = d.attributes().ctime();
    this.lastSeenCtime = changedAt;
    this.privileged = d.attributes().isSetUidOrSetGid();
    this.target = newTarget();
    this.published = currentState();
  }

  /** Any thread may call this. */
  public PublishedFileState published() {
    return published;
  }

  private PublishedFileState currentState() {
    return new PublishedFileState(
        truncateEpoch,
        sizeBytes,
        writtenRuns.gaplessFrom(sizeBytes),
        mtime,
        writtenAt,
        sizeUnreported || mtimeUnreported || reporting,
        writesDone == 0 && isClean());
  }

  /** Ends every method that can change the {@link #currentState}. */
  private void publish() {
    published = currentState();
  }

  private static long readLimitOf(AttributesAndLayout d) {
    return d.pendingCut().map(PendingTruncate::sizeBytes).orElse(Long.MAX_VALUE);
  }

  private static long holesFrom(AttributesAndLayout d) {
    return d.gaplessBytes() < d.attributes().sizeBytes() ? d.gaplessBytes() : Long.MAX_VALUE;
  }

  private Target newTarget() {
    return new Target(
        layout.xlocs(),
        completedEpoch,
        completedEpoch >= truncateEpoch && !needsDescription,
        losses);
  }

  public Target target() {
    return target;
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  /** Returns the newest known truncate epoch, which some OSD may not have applied yet. */
  int truncateEpoch() {
    return truncateEpoch;
  }

  /** Returns the copies of unsynced writes. */
  UncommittedWrites uncommitted() {
    return uncommitted;
  }

  UnjournaledWriteTracker logged() {
    return logged;
  }

  /** Returns the offset up to which reads need not wait for a pending truncate. */
  long readLimitBytes() {
    return needsDescription ? 0 : readLimitBytes;
  }

  /**
   * Requires a new description from the MRC before the next I/O. Called if the cluster did not know
   * for a while that the file is open, so that its data may have been migrated without a trace, and
   * after a truncate whose outcome is unknown.
   */
  public void invalidateLocation() {
    needsDescription = true;
    target = newTarget();
  }

  /** Whether {@link #invalidateLocation} was called after the last description by the MRC. */
  boolean needsDescription() {
    return needsDescription;
  }

  CachedLayout layout() {
    return layout;
  }

  void applyLayout(ReplicaLocationList xlocs) {
    layout.update(xlocs);
    target = newTarget();
  }

  long confirmedBytes() {
    return confirmedBytes;
  }

  // ---- buffered writes

  /**
   * Counts a write that returns before its OSDs have it.
   *
   * @return its modification time; empty if it must not overtake a truncate or a synchronous write
   */
  Optional<FileTime> writeBuffered(Target to, long endOffset, FileTime now) {
    if (truncatesInFlight > 0
        || writesInFlight > 0
        || !target.ready()
        || to.epoch() != truncateEpoch) {
      return Optional.empty();
    }
    buffer(endOffset);
    touch(now);
    publish();
    return Optional.of(mtime);
  }

  /** Counts the buffered writes of a dead process. */
  void writesRecovered(int epoch, long endOffset, FileTime time) {
    if (epoch == truncateEpoch && endOffset > sizeBytes && time.compareTo(mtime) > 0) {
      mtime = time;
    }
    buffer(epoch == truncateEpoch ? endOffset : 0);
    publish();
  }

  private void buffer(long endOffset) {
    if (!hasBufferedWrites) {
      hasBufferedWrites = true;
      reportLimitBytes = sizeBytes;
    }
    if (endOffset > sizeBytes) {
      sizeBytes = endOffset;
      sizeUnreported = true;
    }
    writesDone++;
  }

  public boolean hasBufferedWrites() {
    return hasBufferedWrites;
  }

  /** The OSDs have all writes that were made while the file had at most that size. */
  void bufferedFrom(long limitBytes) {
    reportLimitBytes = limitBytes;
  }

  void syncAttached() {
    hasAttachedSync = true;
  }

  /** Returns and clears whether {@link #syncAttached} was called for the latest writes. */
  boolean takeAttachedSync() {
    boolean isAttached = hasAttachedSync;
    hasAttachedSync = false;
    return isAttached;
  }

  void bufferDrained() {
    hasAttachedSync = false;
    hasBufferedWrites = false;
    reportLimitBytes = Long.MAX_VALUE;
    publish();
  }

  /** Buffered writes are lost: the file does not grow by them. */
  void bufferDiscarded(int epoch, long sizeBeforeBytes) {
    if (epoch == truncateEpoch) {
      sizeBytes = Math.max(confirmedBytes, Math.min(sizeBytes, sizeBeforeBytes));
      writtenRuns.truncate(sizeBytes);
    }
    publish();
  }

  /** The size that the MRC may learn now. */
  long reportableBytes() {
    return Math.min(sizeBytes, Math.max(confirmedBytes, reportLimitBytes));
  }

  // ---- writes

  /**
   * Registers a write before it is sent, because a sync must reach its OSDs even if no reply comes.
   *
   * @return false if the write must wait, because it ends beyond the written size that a running
   *     truncate has declared
   */
  boolean beginWrite(Collection<OsdId> osds, long endOffset) {
    if (truncatesInFlight > 0
        && endOffset > writtenBytes()
        && rules.isEnabled(FlushSafetyRules.Rule.WAIT_FOR_TRUNCATE)) {
      return false;
    }
    writesInFlight++;
    inFlightEndOffset = Math.max(inFlightEndOffset, endOffset);
    osds.forEach(osd -> unsynced.putIfAbsent(osd, UnsyncedWriteSummary.UNACKNOWLEDGED));
    publish();
    return true;
  }

  long writtenBytes() {
    return Math.max(sizeBytes, inFlightEndOffset);
  }

  /**
   * Records that an OSD has applied its part of a write. A flush that began earlier does not cover
   * it.
   */
  void acknowledged(OsdId osd, long incarnation) {
    acknowledged(osd, incarnation, false);
  }

  /**
   * Records an acknowledged part of a write.
   *
   * @param isReplayable whether a copy is retained for replay
   */
  void acknowledged(OsdId osd, long incarnation, boolean isReplayable) {
    acknowledged(osd, incarnation, isReplayable, isReplayable);
  }

  /**
   * Records an acknowledged part of a write. Only this process can replay a copy that is not
   * journaled.
   */
  void acknowledged(OsdId osd, long incarnation, boolean isReplayable, boolean isJournaled) {
    if (!isJournaled) {
      logged.add(osd, incarnation);
    }
    UnsyncedWriteSummary summary = unsynced.get(osd);
    if (summary == null
        || !summary.isAcknowledgedBy(incarnation)
        || (summary.replayable() && !isReplayable)) {
      markUnsynced(osd, UnsyncedWriteSummary.acknowledgedBy(incarnation, isReplayable));
    }
  }

  /** Marks writes as still to be synced, as after a sync that failed or timed out. */
  void markUnsynced(OsdId osd, UnsyncedWriteSummary writes) {
    unsynced.merge(osd, writes, UnsyncedWriteSummary::merge);
    publish();
  }

  /**
   * Ends a write. Must be called for every write that was begun, whatever its outcome.
   *
   * @param to the target to which it was sent
   * @param succeeded whether all OSDs acknowledged it
   * @return false if a flush has meanwhile reported a loss, which may include this write
   */
  boolean endWrite(Target to, long endOffset, boolean succeeded, FileTime now) {
    boolean lost =
        losses != to.losses() && rules.isEnabled(FlushSafetyRules.Rule.TELL_WRITES_OF_A_LOSS);
    if (succeeded && !lost) {
      boolean isOfThisEpoch =
          to.epoch() == truncateEpoch
              || !rules.isEnabled(FlushSafetyRules.Rule.COUNT_WRITES_OF_THEIR_EPOCH);
      if (isOfThisEpoch && endOffset > sizeBytes) {
        sizeBytes = endOffset;
        sizeUnreported = true;
      }
      touch(now);
      writesDone++;
    }
    if (!succeeded) {
      emptyBeyondSizeSince = 0;
    }
    unbufferedChanges++;
    writesInFlight--;
    if (writesInFlight == 0) {
      inFlightEndOffset = 0;
    }
    publish();
    return !lost;
  }

  /** Gives the file the modification time of a write. */
  private void touch(FileTime now) {
    mtime = afterLastChange(now);
    writtenAt = mtime;
    mtimeUnreported = true;
  }

  /**
   * Returns a time after the file's last change, since the MRCs' clocks differ slightly and this
   * client follows only one. Ignores a time far ahead, which was set manually or by a wrong clock.
   */
  private FileTime afterLastChange(FileTime now) {
    return after(writtenAt, after(changedAt, now));
  }

  private static FileTime after(FileTime last, FileTime now) {
    return now.compareTo(last) > 0 || last.seconds() - now.seconds() > MAX_DRIFT_SECONDS
        ? now
        : FileTime.of(last.toInstant().plusNanos(1));
  }

  /** Returns the latest ctime that the MRC has returned. */
  public FileTime changedAt() {
    return changedAt;
  }

  /**
   * Counts the MRC's replies with another ctime or a greater size. A file can grow without a new
   * ctime.
   */
  public long observedChanges() {
    return observedChanges;
  }

  public long writesDone() {
    return writesDone;
  }

  /** Counts the synchronous writes, also failed ones, and the local truncates. */
  long unbufferedChanges() {
    return unbufferedChanges;
  }

  /**
   * Records that an OSD has lost writes. Writes in flight fail too, because that OSD may already
   * have acknowledged a part of them.
   */
  void recordLoss() {
    logged.lost(++losses);
    emptyBeyondSizeSince = 0;
    layout.forgetWrites();
    target = newTarget();
  }

  /** How often OSDs have lost writes. */
  int losses() {
    return target.losses();
  }

  /**
   * Records a write that must clear the file's privileges. The next report also clears those that
   * another client sets meanwhile.
   *
   * @return whether the file is known to have privileges, which the MRC must then clear first
   */
  public boolean requestPrivilegeClear() {
    clearsPrivileges = true;
    return privileged;
  }

  // ---- holes

  /** Records a range that a successful or buffered write has filled. */
  void filled(int epoch, long offset, long endOffset) {
    if (epoch == truncateEpoch) {
      writtenRuns.add(offset, endOffset);
      if (offset < endOffset) {
        layout.written(endOffset);
      }
    }
    publish();
  }

  /** Whether only the MRC can tell if an unwritten byte at the offset is a hole or lost data. */
  boolean mayBeLost(long offset) {
    return offset < Math.min(confirmedBytes, holesFromBytes)
        && rules.isEnabled(FlushSafetyRules.Rule.DETECT_LOST_DATA);
  }

  boolean hasAnnouncedHoles(int epoch) {
    return holesAnnouncedEpoch == epoch || !rules.isEnabled(FlushSafetyRules.Rule.ANNOUNCE_HOLES);
  }

  void holesAnnounced(int epoch) {
    holesAnnouncedEpoch = epoch;
  }

  boolean follows(FlushSafetyRules.Rule rule) {
    return rules.isEnabled(rule);
  }

  // ---- MRC requests and replies

  /** Merges the MRC's description of the file into this state. */
  public void applyDescription(AttributesAndLayout d) {
    applyAttributes(d.attributes());
    if (!d.truncatePending()) {
      completedEpoch = Math.max(completedEpoch, d.attributes().truncateEpoch());
    }
    if (d.attributes().truncateEpoch() == truncateEpoch) {
      readLimitBytes = readLimitOf(d);
      holesFromBytes = holesFrom(d);
      layout.located(d.attributes().sizeBytes());
    }
    d.xlocs().ifPresent(layout::update);
    needsDescription = false;
    target = newTarget();
  }

  private void applyTruncate(Attributes a) {
    if (!a.ctime().equals(lastSeenCtime) || a.sizeBytes() > sizeBytes) {
      lastSeenCtime = a.ctime();
      observedChanges++;
    }
    privileged = a.isSetUidOrSetGid();
    changedAt = a.ctime().compareTo(changedAt) > 0 ? a.ctime() : changedAt;
    if (a.truncateEpoch() > truncateEpoch) {
      truncateEpoch = a.truncateEpoch();
      readLimitBytes = 0; // until the MRC returns a full description
      holesFromBytes = Long.MAX_VALUE;
      layout.truncated();
      mark.truncated();
      writtenRuns.truncate(0);
      sizeBytes = a.sizeBytes();
      confirmedBytes = sizeBytes;
      mtime = a.mtime();
      sizeUnreported = false;
      mtimeUnreported = false;
      target = newTarget();
    }
  }

  /** Adopts the MRC's size and truncate epoch if they are newer. */
  void applyAttributes(Attributes a) {
    assert published.equals(currentState()) : "a change was not published";
    applyTruncate(a);
    if (a.truncateEpoch() == truncateEpoch) {
      sizeBytes = Math.max(sizeBytes, a.sizeBytes());
      confirmedBytes = Math.max(confirmedBytes, a.sizeBytes());
    }
    publish();
  }

  /** The attributes as this client must see them. */
  public Attributes overlay(Attributes a) {
    applyAttributes(a);
    return published.overlay(a);
  }

  /**
   * Registers a truncate before it is sent.
   *
   * @return the end of this client's completed and running writes; data beyond it is discarded even
   *     if the file grows
   */
  public long beginTruncate() {
    truncatesInFlight++;
    return writtenBytes();
  }

  /**
   * Records that no OSD has data beyond the size, as a failed write or a dead client can leave it.
   *
   * @param exclusiveSince identifies the exclusive access for which this stays true
   */
  public void markEmptyBeyondSize(long exclusiveSince) {
    emptyBeyondSizeSince = exclusiveSince;
  }

  /** Whether only buffered writes can lie beyond the new size, and the MRC has no larger size. */
  boolean mayTruncateLocally(long exclusiveSince, long newSizeBytes) {
    // A report of the extended size would leave these writes out of the gapless length.
    boolean hidesWrites =
        newSizeBytes > sizeBytes
            && sizeBytes > confirmedBytes
            && writtenRuns.gaplessFrom(sizeBytes) <= confirmedBytes;
    return exclusiveSince != 0
        && !hidesWrites
        && exclusiveSince == emptyBeyondSizeSince
        && truncatesInFlight == 0
        && writesInFlight == 0
        && target.ready()
        && newSizeBytes >= reportableBytes();
  }

  /** Changes the size within the truncate epoch, and returns the new modification time. */
  FileTime truncateLocally(long newSizeBytes, FileTime now) {
    if (newSizeBytes < sizeBytes) {
      writtenRuns.truncate(newSizeBytes);
      layout.forgetWrites();
    }
    sizeUnreported |= newSizeBytes != sizeBytes;
    sizeBytes = newSizeBytes;
    writesDone++;
    unbufferedChanges++;
    touch(now);
    publish();
    return mtime;
  }

  /** Ends a truncate, whatever its outcome. */
  public void endTruncate() {
    truncatesInFlight--;
  }

  /** Records a chmod, whose privileges earlier writes must not clear. */
  public void onModeSet() {
    clearsPrivileges = false;
  }

  /**
   * Records explicitly set times, which override those of earlier writes.
   *
   * @param writes the count of completed writes when the request was sent; later writes take
   *     precedence
   */
  public void onTimesSet(Attributes a, long writes) {
    changedAt = a.ctime().compareTo(changedAt) > 0 ? a.ctime() : changedAt;
    if (writes == writesDone) {
      mtime = a.mtime();
      mtimeUnreported = false;
    }
    publish();
  }

  // ---- flushing

  /** Nothing is left to be flushed or reported. */
  public boolean isClean() {
    return unsynced.isEmpty() && !hasBufferedWrites && !hasReport() && writesInFlight == 0;
  }

  /** Returns the OSDs that have objects within the file's known size. */
  List<OsdId> osdsWithData() {
    return layout.xlocs().osdsBelow(sizeBytes);
  }

  /** A dead process has written to the file, so the next close has to reach all of its OSDs. */
  public void inheritUnsynced() {
    osdsWithData().forEach(osd -> unsynced.putIfAbsent(osd, UnsyncedWriteSummary.UNACKNOWLEDGED));
    publish();
  }

  /**
   * Takes over a size that a dead process has reported, and reports it again if the MRC lacks it.
   */
  void inheritSize(UnsyncedLog.ReportedSize size) {
    if (size.truncateEpoch() != truncateEpoch) {
      return;
    }
    writtenRuns.add(size.gaplessFrom(), size.sizeBytes());
    if (size.sizeBytes() > sizeBytes) {
      sizeBytes = size.sizeBytes();
      mtime = size.mtime().compareTo(mtime) > 0 ? size.mtime() : mtime;
      sizeUnreported = true;
    }
    publish();
  }

  /** The size and modification time after all writes so far. Any thread may call this. */
  public Succession.Written written() {
    return published.written();
  }

  /** Like {@link #written}, as if the file ended at the offset. */
  public Succession.Written writtenUpTo(long endOffset) {
    return new Succession.Written(
        truncateEpoch, endOffset, mtime, Optional.of(writtenRuns.gaplessFrom(endOffset)));
  }

  boolean hasUnsynced(OsdId osd) {
    return unsynced.containsKey(osd);
  }

  boolean hasUnsyncedBesides(OsdId osd) {
    return unsynced.size() > (hasUnsynced(osd) ? 1 : 0);
  }

  /** Whether the journal has all writes that the OSD has acknowledged and not synced. */
  boolean hasCopiesOfUnsynced(OsdId osd) {
    return logged.isEmpty()
        && !uncommitted.lacksCopies(osd)
        && unsynced.getOrDefault(osd, UnsyncedWriteSummary.UNACKNOWLEDGED).replayable();
  }

  /**
   * Counts an OSD's unsynced writes as durable if it has applied them all before a synced write.
   *
   * @return false, with nothing changed, if the OSD still needs a sync
   */
  boolean tryMarkSyncedBefore(OsdId osd, ObjectIoResult write) {
    if (writesInFlight > 0
        || !hasCopiesOfUnsynced(osd)
        || unsynced
            .getOrDefault(osd, UnsyncedWriteSummary.UNACKNOWLEDGED)
            .isMissedBy(write.incarnation())
        || !uncommitted.allPrecede(osd, write)) {
      return false;
    }
    uncommitted.synced(osd, uncommitted.lastNumber(), write.incarnation());
    unsynced.remove(osd);
    publish();
    return true;
  }

  /** Whether a report would include the size of all writes so far. */
  boolean isSizeReportable() {
    return reportableBytes() == sizeBytes;
  }

  /** Removes and returns the unsynced writes. Later acknowledgements belong to the next flush. */
  Map<OsdId, UnsyncedWriteSummary> takeUnsynced() {
    Map<OsdId, UnsyncedWriteSummary> snapshot = new HashMap<>(unsynced);
    unsynced.clear();
    publish();
    return snapshot;
  }

  boolean hasReport() {
    return sizeUnreported || mtimeUnreported || mark.exists();
  }

  /**
   * Returns the report that the MRC may lack, limited to the data on the OSDs. A flush must still
   * report it, and may be doing so.
   */
  Optional<SizeReport> reportForPublish() {
    return hasReport() || reporting ? Optional.of(report(false, false)) : Optional.empty();
  }

  /** Like {@link #reportForPublish}, but also includes a pending request to clear privileges. */
  Optional<SizeReport> reportOfAllWrites() {
    return hasReport() || reporting
        ? Optional.of(report(clearsPrivileges, false))
        : Optional.empty();
  }

  private SizeReport report(boolean clearPrivileges, boolean marks) {
    Optional<FileTime> sets = marks ? mark.set(mtime) : Optional.empty();
    Optional<FileTime> removes = sets.isEmpty() ? mark.remove() : Optional.empty();
    long size = reportableBytes();
    return new SizeReport(
        truncateEpoch, size, mtime, clearPrivileges, sets, removes, writtenRuns.gaplessFrom(size));
  }

  /**
   * Records that the result of {@link #reportOfAllWrites} was accepted.
   *
   * @param writes the count of completed writes before the report was taken
   */
  Done onAllWritesReported(long writes, Optional<SizeReport> report) {
    report.flatMap(SizeReport::removesMark).ifPresent(mark::wasRemoved);
    long reportedBytes = report.map(SizeReport::sizeBytes).orElse(0L);
    if (writes == writesDone && writesInFlight == 0 && reportedBytes >= sizeBytes) {
      sizeUnreported = false;
      mtimeUnreported = false;
      clearsPrivileges = false;
    }
    publish();
    return Done.DONE;
  }

  /**
   * Takes the pending report; {@link #onReported} or {@link #onReportFailed} follows.
   *
   * @param marks whether the report sets a size mark
   */
  SizeReport takeReport(boolean marks) {
    SizeReport report = report(clearsPrivileges, marks);
    clearsPrivileges = false;
    sizeUnreported = report.sizeBytes() < sizeBytes;
    mtimeUnreported = false;
    reporting = true;
    publish();
    return report;
  }

  /**
   * Records that the MRC has accepted a report.
   *
   * @param lease the file's delegation, with the attributes in the MRC's reply
   */
  void onReported(SizeReport report, DirtyFileSizeFlag.Lease lease) {
    reporting = false;
    report.removesMark().ifPresent(mark::wasRemoved);
    if (report.setsMark().isPresent() && report.truncateEpoch() == truncateEpoch) {
      mark.wasSet(report, lease);
    }
    publish();
  }

  /** Makes a failed report pending again. */
  void onReportFailed(SizeReport report) {
    reporting = false;
    var unused = mark.remove();
    clearsPrivileges |= report.clearPrivileges();
    if (report.truncateEpoch() == truncateEpoch
        && rules.isEnabled(FlushSafetyRules.Rule.REPORT_AGAIN)) {
      sizeUnreported = true;
      mtimeUnreported = true;
    }
    publish();
  }

  /**
   * Checks the MRC's attributes after a sync. Returns true if the MRC has lost the size, which must
   * then be reported again.
   */
  boolean detectLostSize(Attributes a) {
    boolean isSizeLost = a.truncateEpoch() == truncateEpoch && a.sizeBytes() < reportableBytes();
    sizeUnreported |= isSizeLost;
    publish();
    return isSizeLost;
  }

  // ---- fsyncs that bypass the MRC

  DirtyFileSizeFlag mark() {
    return mark;
  }

  boolean hasValidMark(Optional<DirtyFileSizeFlag.Lease> lease) {
    return mark.isValid(lease);
  }

  /** Whether the file has a size mark, and the MRC would recover at least that size. */
  boolean isMarkedUpTo(long bytes) {
    return mark.isConfirmedUpTo(bytes);
  }

  boolean isMarkInUse(Optional<DirtyFileSizeFlag.Lease> lease) {
    return mark.isInUse(lease);
  }

  /**
   * The modification time for a write that carries its sync, if the file has a size mark. The MRC
   * takes a size that it recovers from the OSDs as gapless, so a new gap needs a report. So does a
   * further part, which the MRC would not ask.
   */
  Optional<FileTime> mtimeForOsd() {
    return mark.isConfirmedUpTo(writtenRuns.gaplessFrom(sizeBytes))
            && !layout.addsPart(confirmedBytes, sizeBytes)
        ? Optional.of(mtime)
        : Optional.empty();
  }

  /** Records that an OSD has synced a write that carried its sync and modification time. */
  void syncedAtOsd(int epoch, long endOffset, FileTime time) {
    if (epoch == truncateEpoch) {
      mark.synced(endOffset, time);
    }
  }

  /** Whether the MRC would recover the current size and modification time from the OSDs. */
  boolean isCoveredByMark(Optional<DirtyFileSizeFlag.Lease> lease) {
    return mark.covers(sizeBytes, mtime, lease);
  }
}
