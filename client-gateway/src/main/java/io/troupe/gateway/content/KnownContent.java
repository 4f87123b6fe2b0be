package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.PendingCut;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What this client knows of the content of a file that it has open, and the cluster may not have
 * yet: how far its writes reach, when they were made, which OSDs have not synced them. It follows
 * from what it is told alone: no future, clock or I/O. Its callers come from many threads, one at a
 * time; what each read and write looks at, they get without waiting.
 */
public final class KnownContent {
  private static final int SETUID_SETGID = 06000;

  /** More is no difference of clocks that anybody keeps in time. */
  private static final int MAX_DRIFT_SECONDS = 10;

  /**
   * What a read or a write needs to know.
   *
   * @param ready false where a truncate was seen of which some OSDs may not have cut yet: they
   *     would take the write in and cut it off afterwards; or where the MRC has to say first where
   *     the content is
   * @param losses see {@link #lossTold}
   */
  public record Target(XLocSet xlocs, int epoch, boolean ready, int losses) {}

  /** What the MRC is to be told; see {@link io.troupe.actors.volume.VolumeCommand.ReportSize}. */
  record Report(
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      Optional<FileTime> setsMark,
      Optional<FileTime> removesMark) {}

  private final Rules rules;
  private XLocSet xlocs;
  private volatile long sizeBytes;
  private volatile int truncateEpoch;

  /** The newest epoch of which all OSDs are known to have cut: writes may carry it. */
  private int cutEpoch;

  /** What lies behind it some OSD may have still to cut. */
  private volatile long certainBytes;

  /** Who has the content may have forgotten this client, and left it to others. */
  private volatile boolean mayHaveMoved;

  private FileTime mtime;

  /** The time of this client's last write. Attributes with an older ctime predate its report. */
  private FileTime writtenAt = FileTime.EPOCH;

  /** The newest change that the MRC has shown: what is written afterwards is newer. */
  private FileTime changedAt;

  /** Set-user-id or set-group-id was set when an answer of the MRC was last seen. */
  private boolean privileged;

  /** Somebody has written whose writes take privileges away, which the MRC was not told. */
  private boolean clearsPrivileges;

  private boolean sizeUnreported;
  private boolean mtimeUnreported;

  /** A report is on its way: until the MRC answers, what this client knows wins. */
  private boolean reporting;

  private final Map<OsdId, Unsynced> unsynced = new HashMap<>();
  private final KeptWrites kept = new KeptWrites();
  private final LoggedWrites logged;
  private final SizeMark mark = new SizeMark();
  private int writesUnderWay;
  private long writesDone;

  /** Where the furthest of those under way ends. */
  private long writingTo;

  /** There are buffered writes that no OSD has acknowledged. */
  private volatile boolean hasBufferedWrites;

  /** While there are, reports go no further than this, so that the MRC has no size without data. */
  private long reportLimitBytes = Long.MAX_VALUE;

  /** The largest size that the MRC has shown in this truncate epoch. */
  private long confirmedBytes;

  private int truncatesUnderWay;
  private int losses;

  /** Made anew when any of it changes, so that each read and write gets the same one. */
  private volatile Target target;

  KnownContent(FileDescription d, Rules rules) {
    this(d, rules, () -> UnsyncedLog.NONE);
  }

  KnownContent(FileDescription d, Rules rules, Supplier<UnsyncedLog> log) {
    this.logged = new LoggedWrites(d.attributes().inode(), log);
    this.rules = rules;
    this.xlocs =
        d.xlocs()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "inode " + d.attributes().inode() + " is no regular file"));
    this.sizeBytes = d.attributes().sizeBytes();
    this.confirmedBytes = sizeBytes;
    this.truncateEpoch = d.attributes().truncateEpoch();
    this.cutEpoch = d.truncatePending() ? truncateEpoch - 1 : truncateEpoch;
    this.certainBytes = certain(d);
    this.mtime = d.attributes().mtime();
    this.changedAt = d.attributes().ctime();
    this.privileged = isPrivileged(d.attributes());
    this.target = newTarget();
  }

  private static boolean isPrivileged(Attributes a) {
    return (a.mode() & SETUID_SETGID) != 0;
  }

  private static long certain(FileDescription d) {
    return d.pendingCut().map(PendingCut::sizeBytes).orElse(Long.MAX_VALUE);
  }

  private Target newTarget() {
    return new Target(xlocs, cutEpoch, cutEpoch >= truncateEpoch && !mayHaveMoved, losses);
  }

  public Target target() {
    return target;
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  /** The newest of which this client knows, though some OSD may not have cut yet. */
  int truncateEpoch() {
    return truncateEpoch;
  }

  /** What was written and is not synced. */
  KeptWrites kept() {
    return kept;
  }

  LoggedWrites logged() {
    return logged;
  }

  /** Up to where reads need not wait for a cut. */
  long certainBytes() {
    return mayHaveMoved ? 0 : certainBytes;
  }

  /**
   * The cluster did not know for a while that the file is open: where its content was there may be
   * nothing by now, not even a note of that. An MRC has to describe it before it is used.
   */
  public synchronized void mayHaveMoved() {
    mayHaveMoved = true;
    target = newTarget();
  }

  /** Whether {@link #mayHaveMoved} was called after the last description by the MRC. */
  boolean needsDescription() {
    return mayHaveMoved;
  }

  // ---- buffered writes

  /**
   * Counts a write that returns before its OSDs have it.
   *
   * @return its modification time; empty if it must not overtake a truncate or a synchronous write
   */
  synchronized Optional<FileTime> writeBuffered(Target to, long endOffset, FileTime now) {
    if (truncatesUnderWay > 0
        || writesUnderWay > 0
        || !target.ready()
        || to.epoch() != truncateEpoch) {
      return Optional.empty();
    }
    buffer(endOffset);
    touch(now);
    return Optional.of(mtime);
  }

  /** Counts the buffered writes of a dead process. */
  synchronized void writesRecovered(int epoch, long endOffset, FileTime time) {
    if (epoch == truncateEpoch && endOffset > sizeBytes && time.compareTo(mtime) > 0) {
      mtime = time;
    }
    buffer(epoch == truncateEpoch ? endOffset : 0);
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
  synchronized void bufferedFrom(long limitBytes) {
    reportLimitBytes = limitBytes;
  }

  synchronized void bufferDrained() {
    hasBufferedWrites = false;
    reportLimitBytes = Long.MAX_VALUE;
  }

  /** Buffered writes are lost: the file does not grow by them. */
  synchronized void bufferDiscarded(int epoch, long sizeBeforeBytes) {
    if (epoch == truncateEpoch) {
      sizeBytes = Math.max(confirmedBytes, Math.min(sizeBytes, sizeBeforeBytes));
    }
  }

  /** The size that the MRC may learn now. */
  synchronized long reportableBytes() {
    return Math.min(sizeBytes, Math.max(confirmedBytes, reportLimitBytes));
  }

  // ---- writes

  /**
   * Before a write is sent: a sync has to reach these OSDs even if the answer never comes.
   *
   * @return whether it may be sent: not behind what a truncate under way says is written
   */
  synchronized boolean writeBegins(Collection<OsdId> osds, long endOffset) {
    if (truncatesUnderWay > 0
        && endOffset > writtenBytes()
        && rules.keep(Rules.Rule.WAIT_FOR_TRUNCATE)) {
      return false;
    }
    writesUnderWay++;
    writingTo = Math.max(writingTo, endOffset);
    osds.forEach(osd -> unsynced.putIfAbsent(osd, Unsynced.UNANSWERED));
    return true;
  }

  private long writtenBytes() {
    return Math.max(sizeBytes, writingTo);
  }

  /**
   * An OSD carried its part of a write out. It is not synced even if a flush was begun meanwhile.
   */
  void acknowledged(OsdId osd, long incarnation) {
    acknowledged(osd, incarnation, false);
  }

  /**
   * The same.
   *
   * @param isKept it can be written again
   */
  void acknowledged(OsdId osd, long incarnation, boolean isKept) {
    acknowledged(osd, incarnation, isKept, isKept);
  }

  /** A write that is kept, but not journaled, can be replayed only by this process. */
  synchronized void acknowledged(OsdId osd, long incarnation, boolean isKept, boolean isJournaled) {
    if (!isJournaled) {
      logged.add(osd, incarnation);
    }
    Unsynced known = unsynced.get(osd);
    if (known == null || !known.isBy(incarnation) || (known.kept() && !isKept)) {
      unsynced(osd, Unsynced.acknowledgedBy(incarnation, isKept));
    }
  }

  /** A sync failed, or was not answered: it is still to be done. */
  synchronized void unsynced(OsdId osd, Unsynced writes) {
    unsynced.merge(osd, writes, Unsynced::and);
  }

  /**
   * Of each write that was begun, whatever it came to.
   *
   * @param to what it was sent by
   * @param succeeded by the answers of all OSDs
   * @return false where it was lost all the same: a flush has told so meanwhile, and may not have
   *     known of this one
   */
  synchronized boolean writeEnds(Target to, long endOffset, boolean succeeded, FileTime now) {
    boolean lost = losses != to.losses() && rules.keep(Rules.Rule.TELL_WRITES_OF_A_LOSS);
    if (succeeded && !lost) {
      boolean isOfThisEpoch =
          to.epoch() == truncateEpoch || !rules.keep(Rules.Rule.COUNT_WRITES_OF_THEIR_EPOCH);
      if (isOfThisEpoch && endOffset > sizeBytes) {
        sizeBytes = endOffset;
        sizeUnreported = true;
      }
      touch(now);
      writesDone++;
    }
    writesUnderWay--;
    if (writesUnderWay == 0) {
      writingTo = 0;
    }
    return !lost;
  }

  /** Gives the file the modification time of a write. */
  private void touch(FileTime now) {
    mtime = behindChanges(now);
    writtenAt = mtime;
    mtimeUnreported = true;
  }

  /**
   * Clocks of MRCs differ a little, and this client follows one of them. A time that is far ahead
   * was set by hand, or by a clock that was wrong.
   */
  private FileTime behindChanges(FileTime now) {
    return now.compareTo(changedAt) > 0 || changedAt.seconds() - now.seconds() > MAX_DRIFT_SECONDS
        ? now
        : FileTime.of(changedAt.toInstant().plusNanos(1));
  }

  public synchronized long writesDone() {
    return writesDone;
  }

  /**
   * A flush tells that an OSD lost writes. A write of which that OSD had its part already and
   * others had not was under way then: its own caller has to be told, too.
   */
  synchronized void lossTold() {
    logged.lost(++losses);
    target = newTarget();
  }

  /** How often OSDs have lost writes. */
  int losses() {
    return target.losses();
  }

  /**
   * A write begins that takes privileges away. What another client sets meanwhile goes with the
   * next report.
   *
   * @return whether there are any, as far as it is known: then the MRC has to take them first
   */
  public synchronized boolean clearsPrivileges() {
    clearsPrivileges = true;
    return privileged;
  }

  // ---- what the MRC says, and is asked for

  /** Takes over what is new in what the MRC says of the file. */
  public synchronized void described(FileDescription d) {
    reaches(d.attributes());
    if (!d.truncatePending()) {
      cutEpoch = Math.max(cutEpoch, d.attributes().truncateEpoch());
    }
    if (d.attributes().truncateEpoch() == truncateEpoch) {
      certainBytes = certain(d);
    }
    d.xlocs().filter(x -> x.version() > xlocs.version()).ifPresent(x -> xlocs = x);
    mayHaveMoved = false;
    target = newTarget();
  }

  private void truncated(Attributes a) {
    privileged = isPrivileged(a);
    changedAt = a.ctime().compareTo(changedAt) > 0 ? a.ctime() : changedAt;
    if (a.truncateEpoch() > truncateEpoch) {
      truncateEpoch = a.truncateEpoch();
      certainBytes = 0; // until the MRC tells more than attributes
      sizeBytes = a.sizeBytes();
      confirmedBytes = sizeBytes;
      mtime = a.mtime();
      sizeUnreported = false;
      mtimeUnreported = false;
      target = newTarget();
    }
  }

  /** Takes over how far the file reaches, where the MRC knows better. */
  synchronized void reaches(Attributes a) {
    truncated(a);
    if (a.truncateEpoch() == truncateEpoch) {
      sizeBytes = Math.max(sizeBytes, a.sizeBytes());
      confirmedBytes = Math.max(confirmedBytes, a.sizeBytes());
    }
  }

  /** The attributes as this client must see them. */
  public synchronized Attributes overlay(Attributes a) {
    reaches(a);
    boolean ahead =
        sizeUnreported
            || mtimeUnreported
            || reporting
            || a.truncateEpoch() < truncateEpoch
            || (mtime.equals(writtenAt) && a.ctime().compareTo(writtenAt) < 0);
    if (!ahead && a.sizeBytes() == sizeBytes) {
      return a;
    }
    FileTime m = ahead ? mtime : a.mtime();
    FileTime c = m.compareTo(a.ctime()) > 0 ? m : a.ctime();
    return a.withSize(sizeBytes, truncateEpoch).withTimes(a.atime(), m, c);
  }

  /**
   * Before a truncate is asked for: what lies behind that is cut, even where the file grows.
   *
   * @return up to where this client has written, or is writing
   */
  public synchronized long truncateBegins() {
    truncatesUnderWay++;
    return writtenBytes();
  }

  /** Whatever it came to. */
  public synchronized void truncateEnds() {
    truncatesUnderWay--;
  }

  /** The mode is set by hand, after earlier writes. */
  public synchronized void modeIsSet() {
    clearsPrivileges = false;
  }

  /**
   * Times were set by hand; they win over those of earlier writes.
   *
   * @param writes how many were done when the MRC was asked: what was written since is newer
   */
  public synchronized void timesSet(Attributes a, long writes) {
    changedAt = a.ctime().compareTo(changedAt) > 0 ? a.ctime() : changedAt;
    if (writes == writesDone) {
      mtime = a.mtime();
      mtimeUnreported = false;
    }
  }

  // ---- what a flush takes care of

  /** Nothing is left to be flushed or reported. */
  synchronized boolean isClean() {
    return unsynced.isEmpty() && !hasBufferedWrites && !hasReport() && writesUnderWay == 0;
  }

  /** The OSDs that have objects of the file, as far as it is known to reach. */
  synchronized List<OsdId> osdsWithContent() {
    ReplicaLocation replica = xlocs.first();
    long object = replica.striping().objectSizeBytes();
    long columns = Math.min(replica.osds().size(), (sizeBytes + object - 1) / object);
    return replica.osds().subList(0, (int) columns);
  }

  /** A dead process has written to the file, so the next close has to reach all of its OSDs. */
  public synchronized void inheritUnsynced() {
    osdsWithContent().forEach(osd -> unsynced.putIfAbsent(osd, Unsynced.UNANSWERED));
  }

  /** The size and modification time after all writes so far, whether reported or not. */
  public synchronized Succession.Written written() {
    return new Succession.Written(truncateEpoch, sizeBytes, mtime);
  }

  synchronized boolean hasUnsynced(OsdId osd) {
    return unsynced.containsKey(osd);
  }

  /** Whether a report would include the size of all writes so far. */
  synchronized boolean isSizeReportable() {
    return reportableBytes() == sizeBytes;
  }

  /** Hands over what is to be synced; writes that are answered from now on are the next flush's. */
  synchronized Map<OsdId, Unsynced> takeUnsynced() {
    Map<OsdId, Unsynced> taken = new HashMap<>(unsynced);
    unsynced.clear();
    return taken;
  }

  synchronized boolean hasReport() {
    return sizeUnreported || mtimeUnreported || mark.exists();
  }

  /**
   * What the MRC may not have yet, as far as the OSDs have the data. A flush still has to report
   * it, and one may be doing so.
   */
  synchronized Optional<Report> toPublish() {
    return hasReport() || reporting ? Optional.of(report(false, false)) : Optional.empty();
  }

  /** The same with all that a report says. */
  synchronized Optional<Report> toHandBack() {
    return hasReport() || reporting
        ? Optional.of(report(clearsPrivileges, false))
        : Optional.empty();
  }

  private Report report(boolean clearPrivileges, boolean marks) {
    Optional<FileTime> sets = marks ? mark.set(mtime) : Optional.empty();
    Optional<FileTime> removes = sets.isEmpty() ? mark.remove() : Optional.empty();
    return new Report(truncateEpoch, reportableBytes(), mtime, clearPrivileges, sets, removes);
  }

  /**
   * The MRC has it.
   *
   * @param writes how many were done before it was asked for
   */
  synchronized Done handedBack(long writes, Optional<Report> report) {
    report.flatMap(Report::removesMark).ifPresent(mark::wasRemoved);
    long reportedBytes = report.map(Report::sizeBytes).orElse(0L);
    if (writes == writesDone && writesUnderWay == 0 && reportedBytes >= sizeBytes) {
      sizeUnreported = false;
      mtimeUnreported = false;
      clearsPrivileges = false;
    }
    return Done.DONE;
  }

  /**
   * Hands it over; {@link #reported} or {@link #notReported} follows.
   *
   * @param marks the report is to set a size mark
   */
  synchronized Report takeReport(boolean marks) {
    Report report = report(clearsPrivileges, marks);
    clearsPrivileges = false;
    sizeUnreported = report.sizeBytes() < sizeBytes;
    mtimeUnreported = false;
    reporting = true;
    return report;
  }

  /**
   * @param lease the file's delegation, with the attributes in the MRC's answer
   */
  synchronized void reported(Report report, SizeMark.Lease lease) {
    reporting = false;
    report.removesMark().ifPresent(mark::wasRemoved);
    if (report.setsMark().isPresent() && report.truncateEpoch() == truncateEpoch) {
      mark.wasSet(report, lease);
    }
  }

  /** It is still to be made. */
  synchronized void notReported(Report report) {
    reporting = false;
    var unused = mark.remove();
    clearsPrivileges |= report.clearPrivileges();
    if (report.truncateEpoch() == truncateEpoch && rules.keep(Rules.Rule.REPORT_AGAIN)) {
      sizeUnreported = true;
      mtimeUnreported = true;
    }
  }

  /**
   * The MRC's answer after it has synced all that it had: whether it has forgotten how far the file
   * reaches, so that it is to be told again.
   */
  synchronized boolean isForgottenBy(Attributes a) {
    boolean forgotten = a.truncateEpoch() == truncateEpoch && a.sizeBytes() < reportableBytes();
    sizeUnreported |= forgotten;
    return forgotten;
  }

  // ---- fsyncs that bypass the MRC

  synchronized boolean hasValidMark(Optional<SizeMark.Lease> lease) {
    return mark.isValid(lease);
  }

  synchronized boolean isMarkInUse(Optional<SizeMark.Lease> lease) {
    return mark.isInUse(lease);
  }

  /** The modification time for a write that carries its sync, if the file has a size mark. */
  synchronized Optional<FileTime> mtimeForOsd() {
    return mark.isConfirmed() ? Optional.of(mtime) : Optional.empty();
  }

  /** An OSD has synced such a write. */
  synchronized void syncedAtOsd(int epoch, long endOffset, FileTime time) {
    if (epoch == truncateEpoch) {
      mark.synced(endOffset, time);
    }
  }

  /** Whether the MRC would recover the current size and modification time from the OSDs. */
  synchronized boolean isCoveredByMark(Optional<SizeMark.Lease> lease) {
    return mark.covers(sizeBytes, mtime, lease);
  }
}
