package io.troupe.gateway.opens;

import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks a client's open counts in one partition, and which of them must be reported again after
 * the Volume restarts. A report raises the Volume's count to the reported value. These rules make
 * both counts agree:
 *
 * <ul>
 *   <li>A file is reported only while no close of it is in flight, and no close is sent until the
 *       report is acknowledged.
 *   <li>The report may absorb an open that is answered meanwhile, so that file is reported again.
 *   <li>Closes are numbered, and resent until they are answered. The Volume applies each number
 *       once.
 * </ul>
 *
 * <p>Not thread-safe; no I/O.
 */
final class OpenCountStateMachine {
  /** An open request in flight. */
  static final class PendingOpen {
    private final OptionalLong inode;
    private boolean overlapsRecovery;
    private boolean overlapsPage;

    private PendingOpen(OptionalLong inode) {
      this.inode = inode;
    }

    private boolean mayTarget(Collection<Long> inodes) {
      return inode.isEmpty() || inodes.contains(inode.getAsLong());
    }
  }

  /** Open counts that are reported in one message. */
  record Page(
      PartitionServerIncarnation incarnation,
      long round,
      List<SessionOpenCount> files,
      Set<Long> inodes) {}

  /** Closes sent together, in one message. */
  record CloseBatch(PartitionServerIncarnation incarnation, long number, List<Long> inodes) {}

  /** Bounds the range of close numbers in flight, to half of the Volume's deduplication window. */
  private static final int CLOSE_WINDOW = 32;

  private Optional<PartitionServerIncarnation> incarnation = Optional.empty();
  private boolean isPolling;
  private long round;
  private final Map<Long, Integer> counts = new HashMap<>();
  private final Set<PendingOpen> opensInFlight = new HashSet<>();
  private final Map<Long, Integer> closing = new HashMap<>();
  private List<Long> queuedCloses = new ArrayList<>();
  private long lastCloseNumber;
  private final SortedMap<Long, List<Long>> sent = new TreeMap<>();

  /** Close batches in flight whose opens the current incarnation may not have counted. */
  private final Set<Long> strays = new HashSet<>();

  /** Close batches that got no reply. */
  private final Set<Long> unanswered = new LinkedHashSet<>();

  /** The state of this client's right to grant a file's locks locally. */
  private enum LockClaim {
    /** The claim was requested, and this client has no locks on the file yet. */
    ASKED,
    /** An earlier incarnation granted the claim, so locks may exist. */
    KNOWN,
    /** The current incarnation has granted the claim. */
    GIVEN
  }

  /**
   * The incarnation and session in which a claim was sent.
   *
   * @param sessionGeneration the number of earlier session resets
   */
  record ClaimContext(Optional<PartitionServerIncarnation> incarnation, long sessionGeneration) {}

  private final Map<Long, LockClaim> locks = new HashMap<>();
  private long sessionGeneration;

  private final Set<Long> unreported = new LinkedHashSet<>();
  private Optional<Page> page = Optional.empty();

  /**
   * The files that were open when a new incarnation was seen, and have not been reported to it yet.
   */
  private final Set<Long> recovering = new HashSet<>();

  // ---- opens and closes

  /**
   * Registers an open that is about to be sent.
   *
   * @param inode empty if only the reply reveals it
   */
  PendingOpen begin(OptionalLong inode) {
    PendingOpen pendingOpen = new PendingOpen(inode);
    // A stray close may take this open away instead of the one that it was meant for.
    pendingOpen.overlapsRecovery = !recovering.isEmpty() || !strays.isEmpty();
    pendingOpen.overlapsPage = page.isPresent() && pendingOpen.mayTarget(page.get().inodes());
    opensInFlight.add(pendingOpen);
    return pendingOpen;
  }

  /** Records a successful open. */
  void opened(PendingOpen pendingOpen, long inode) {
    opensInFlight.remove(pendingOpen);
    int n = counts.merge(inode, 1, Integer::sum);
    // An earlier incarnation may have counted the open, or a concurrent report may have absorbed
    // it. A file's only open cannot be absorbed.
    if (pendingOpen.overlapsRecovery || (pendingOpen.overlapsPage && n > 1)) {
      unreported.add(inode);
    }
  }

  void failed(PendingOpen pendingOpen) {
    opensInFlight.remove(pendingOpen);
  }

  /**
   * Queues closes, and returns the batch to send now; {@link #onClosed} or {@link #onCloseFailed}
   * follows. The remaining closes wait for that reply, or for a report.
   */
  Optional<CloseBatch> close(List<Long> inodes) {
    queuedCloses.addAll(inodes);
    return nextCloseBatch();
  }

  private Optional<CloseBatch> nextCloseBatch() {
    if (incarnation.isEmpty()
        || queuedCloses.isEmpty()
        || (!sent.isEmpty() && lastCloseNumber + 1 - sent.firstKey() >= CLOSE_WINDOW)) {
      return Optional.empty();
    }
    List<Long> now = new ArrayList<>();
    List<Long> later = new ArrayList<>();
    for (long inode : queuedCloses) {
      if (isBeingReported(inode) || now.size() >= VolumeCommand.MAX_REOPENED) {
        later.add(inode);
      } else {
        if (counts.computeIfPresent(inode, (i, n) -> n > 1 ? n - 1 : null) == null) {
          locks.remove(inode);
        }
        closing.merge(inode, 1, Integer::sum);
        now.add(inode);
      }
    }
    queuedCloses = later;
    if (now.isEmpty()) {
      return Optional.empty();
    }
    sent.put(++lastCloseNumber, now);
    return Optional.of(new CloseBatch(incarnation.get(), lastCloseNumber, now));
  }

  private boolean isBeingReported(long inode) {
    return unreported.contains(inode) || (page.isPresent() && page.get().inodes().contains(inode));
  }

  /** Handles an acknowledged batch, and returns the next one, as {@link #close} does. */
  Optional<CloseBatch> onClosed(CloseBatch request) {
    List<Long> inodes = sent.remove(request.number());
    if (inodes != null) {
      unanswered.remove(request.number());
      strays.remove(request.number());
      for (long inode : inodes) {
        closing.computeIfPresent(inode, (i, n) -> n > 1 ? n - 1 : null);
      }
    }
    return nextCloseBatch();
  }

  /** Handles a missing reply. The batch may have arrived, so it is resent with the same number. */
  void onCloseFailed(CloseBatch request) {
    if (sent.containsKey(request.number())) {
      unanswered.add(request.number());
    }
  }

  /** Handles a batch that reached a newer incarnation, which may have counted later opens. */
  void onCloseStale(CloseBatch request) {
    if (incarnation.filter(request.incarnation()::equals).isPresent()) {
      incarnation = Optional.empty();
    }
    onCloseFailed(request);
  }

  /** Returns the batches to resend. Their replies are handled like those of first attempts. */
  List<CloseBatch> takeResends() {
    if (incarnation.isEmpty()) {
      return List.of();
    }
    PartitionServerIncarnation now = incarnation.get();
    List<CloseBatch> resends =
        unanswered.stream()
            .map(n -> new CloseBatch(now, n, Objects.requireNonNull(sent.get(n))))
            .toList();
    unanswered.clear();
    return resends;
  }

  /**
   * Whether a close of the file is in flight. A restarted Volume may apply it to a newer open, and
   * then release the locks as at a last close.
   */
  boolean isClosing(long inode) {
    return closing.containsKey(inode);
  }

  /** Whether that close is from before the last report, so that its open may not be counted. */
  boolean hasStrayClose(long inode) {
    return strays.stream().anyMatch(n -> sent.getOrDefault(n, List.of()).contains(inode));
  }

  boolean hasQueuedCloses() {
    return !queuedCloses.isEmpty();
  }

  // ---- locks

  /** Whether the Volume has confirmed that this client may grant the file's locks locally. */
  boolean hasLockClaim(long inode) {
    return locks.get(inode) == LockClaim.GIVEN;
  }

  /**
   * Registers a lock claim, which the Volume may grant even if no reply comes.
   *
   * @return the current incarnation, if known, and session
   */
  ClaimContext beginLockClaim(long inode) {
    locks.putIfAbsent(inode, LockClaim.ASKED);
    return claimContext();
  }

  private ClaimContext claimContext() {
    return new ClaimContext(incarnation, sessionGeneration);
  }

  /** The files whose locks this client has claimed, or asked for. */
  List<Long> claimed() {
    return List.copyOf(locks.keySet());
  }

  /** The client has no locks on the file any more. */
  void revoked(long inode) {
    locks.replace(inode, LockClaim.ASKED);
  }

  /** The previous process had locks on the file; its claim is reported as this one's. */
  void inheritClaim(long inode) {
    if (counts.containsKey(inode)) {
      locks.put(inode, LockClaim.KNOWN);
      unreported.add(inode);
    }
  }

  /** Drops the claim. The Volume grants the file's locks from now on. */
  void dropLockClaim(long inode) {
    locks.remove(inode);
  }

  /**
   * Handles the reply to a lock claim.
   *
   * @param claimContext the result of {@link #beginLockClaim}
   * @return false if the incarnation or session has changed since, so that the claim must be sent
   *     again
   */
  boolean onLockClaimReply(long inode, boolean granted, ClaimContext claimContext) {
    if (!granted) {
      locks.remove(inode, LockClaim.ASKED); // earlier locks are reported until they are shared

    } else if (claimContext().equals(claimContext)) {
      locks.replace(inode, LockClaim.GIVEN);
    }
    return !granted || claimContext().equals(claimContext);
  }

  // ---- the incarnation

  /**
   * Whether to poll the incarnation now; if so, {@link #onIncarnation} or {@link #unanswered}
   * follows.
   */
  boolean beginPoll() {
    boolean isUsed =
        !(counts.isEmpty() && opensInFlight.isEmpty() && sent.isEmpty() && queuedCloses.isEmpty());
    boolean now = !isPolling && isUsed;
    isPolling |= now;
    return now;
  }

  Optional<PartitionServerIncarnation> incarnation() {
    return incarnation;
  }

  boolean isUnknown() {
    return incarnation.isEmpty();
  }

  /** Records that the Volume may have no state of this client, whether or not it has restarted. */
  void resetSession() {
    sessionGeneration++;
    locks.replaceAll((inode, claim) -> claim == LockClaim.ASKED ? claim : LockClaim.KNOWN);
    incarnation = Optional.empty();
    page = Optional.empty();
  }

  /** Whether no open count is left to report. */
  boolean isReportComplete() {
    return unreported.isEmpty() && page.isEmpty() && (incarnation.isPresent() || counts.isEmpty());
  }

  /**
   * Like {@link #isReportComplete}, and no open that an earlier incarnation may have counted is in
   * flight.
   */
  boolean hasReported() {
    return isReportComplete() && opensInFlight.stream().noneMatch(o -> o.overlapsRecovery);
  }

  void onPollFailed() {
    isPolling = false;
  }

  /** Handles the reply to a poll; returns whether the incarnation has changed. */
  boolean onIncarnation(PartitionServerIncarnation now) {
    isPolling = false;
    if (incarnation.filter(now::equals).isPresent()) {
      return false;
    }
    incarnation = Optional.of(now);
    page = Optional.empty();
    unreported.addAll(counts.keySet());
    recovering.clear();
    recovering.addAll(counts.keySet());
    strays.addAll(sent.keySet());
    locks.replaceAll((inode, claim) -> claim == LockClaim.ASKED ? claim : LockClaim.KNOWN);
    opensInFlight.forEach(o -> o.overlapsRecovery = true);
    return true;
  }

  // ---- reporting

  /**
   * Returns the next page to report, if any; {@link #onReported} or {@link #onReportFailed}
   * follows.
   */
  Optional<Page> nextPage() {
    if (incarnation.isEmpty() || page.isPresent()) {
      return Optional.empty();
    }
    List<SessionOpenCount> files = new ArrayList<>();
    Set<Long> inodes = new HashSet<>();
    for (Iterator<Long> i = unreported.iterator();
        i.hasNext() && files.size() < VolumeCommand.MAX_REOPENED; ) {
      long inode = i.next();
      if (!closing.containsKey(inode)) {
        i.remove();
        boolean mayHaveLocks = locks.getOrDefault(inode, LockClaim.ASKED) != LockClaim.ASKED;
        files.add(
            new SessionOpenCount(
                inode, Objects.requireNonNull(counts.get(inode)), mayHaveLocks, mayHaveLocks));
        inodes.add(inode);
      }
    }
    if (files.isEmpty()) {
      return Optional.empty();
    }
    opensInFlight.stream().filter(o -> o.mayTarget(inodes)).forEach(o -> o.overlapsPage = true);
    page = Optional.of(new Page(incarnation.get(), ++round, files, inodes));
    return page;
  }

  /**
   * Handles an acknowledged page, and returns the closes that waited for it, as {@link #close}
   * does.
   */
  Optional<CloseBatch> onReported(Page request) {
    if (!isCurrent(request)) {
      return Optional.empty();
    }
    page = Optional.empty();
    recovering.removeAll(request.inodes());
    return nextCloseBatch();
  }

  /** Handles a missing reply. The page may have arrived, and its files are reported again. */
  void onReportFailed(Page request) {
    if (isCurrent(request)) {
      page = Optional.empty();
      unreported.addAll(request.inodes());
    }
  }

  /** Handles a page that reached a newer incarnation. */
  void onReportStale(Page request) {
    if (isCurrent(request)) {
      onReportFailed(request);
      incarnation = Optional.empty();
    }
  }

  private boolean isCurrent(Page request) {
    return page.filter(p -> p.round() == request.round()).isPresent();
  }
}
