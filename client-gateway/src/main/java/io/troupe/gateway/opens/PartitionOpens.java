package io.troupe.gateway.opens;

import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OpenCount;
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
final class PartitionOpens {
  /** An open request in flight. */
  static final class Opening {
    private final OptionalLong inode;
    private boolean inPass;
    private boolean inPage;

    private Opening(OptionalLong inode) {
      this.inode = inode;
    }

    private boolean maySee(Collection<Long> inodes) {
      return inode.isEmpty() || inodes.contains(inode.getAsLong());
    }
  }

  /** Open counts that are reported in one message. */
  record Page(Incarnation incarnation, long round, List<OpenCount> files, Set<Long> inodes) {}

  /** Closes sent together, in one message. */
  record Closing(Incarnation incarnation, long number, List<Long> inodes) {}

  /** Bounds the range of close numbers in flight, to half of the Volume's deduplication window. */
  private static final int MAX_APART = 32;

  private Optional<Incarnation> incarnation = Optional.empty();
  private boolean asking;
  private long round;
  private final Map<Long, Integer> counts = new HashMap<>();
  private final Set<Opening> underWay = new HashSet<>();
  private final Map<Long, Integer> closing = new HashMap<>();
  private List<Long> heldBack = new ArrayList<>();
  private long closings;
  private final SortedMap<Long, List<Long>> sent = new TreeMap<>();

  /** Close batches in flight whose opens the current incarnation may not have counted. */
  private final Set<Long> strays = new HashSet<>();

  /** Close batches that got no reply. */
  private final Set<Long> unanswered = new LinkedHashSet<>();

  /** The state of this client's right to grant a file's locks locally. */
  private enum Claim {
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
   * @param names the number of earlier session resets
   */
  record Asked(Optional<Incarnation> incarnation, long names) {}

  private final Map<Long, Claim> locks = new HashMap<>();
  private long names;

  private final Set<Long> toTell = new LinkedHashSet<>();
  private Optional<Page> page = Optional.empty();

  /**
   * The files that were open when a new incarnation was seen, and have not been reported to it yet.
   */
  private final Set<Long> pass = new HashSet<>();

  // ---- opens and closes

  /**
   * Registers an open that is about to be sent.
   *
   * @param inode empty if only the reply reveals it
   */
  Opening begin(OptionalLong inode) {
    Opening opening = new Opening(inode);
    // A stray close may take this open away instead of the one that it was meant for.
    opening.inPass = !pass.isEmpty() || !strays.isEmpty();
    opening.inPage = page.isPresent() && opening.maySee(page.get().inodes());
    underWay.add(opening);
    return opening;
  }

  /** Records a successful open. */
  void opened(Opening opening, long inode) {
    underWay.remove(opening);
    int n = counts.merge(inode, 1, Integer::sum);
    // An earlier incarnation may have counted the open, or a concurrent report may have absorbed
    // it. A file's only open cannot be absorbed.
    if (opening.inPass || (opening.inPage && n > 1)) {
      toTell.add(inode);
    }
  }

  void failed(Opening opening) {
    underWay.remove(opening);
  }

  /**
   * Queues closes, and returns the batch to send now; {@link #closed} or {@link #notClosed}
   * follows. The remaining closes wait for that reply, or for a report.
   */
  Optional<Closing> close(List<Long> inodes) {
    heldBack.addAll(inodes);
    return nextClosing();
  }

  private Optional<Closing> nextClosing() {
    if (incarnation.isEmpty()
        || heldBack.isEmpty()
        || (!sent.isEmpty() && closings + 1 - sent.firstKey() >= MAX_APART)) {
      return Optional.empty();
    }
    List<Long> now = new ArrayList<>();
    List<Long> later = new ArrayList<>();
    for (long inode : heldBack) {
      if (isTold(inode) || now.size() >= VolumeCommand.MAX_REOPENED) {
        later.add(inode);
      } else {
        if (counts.computeIfPresent(inode, (i, n) -> n > 1 ? n - 1 : null) == null) {
          locks.remove(inode);
        }
        closing.merge(inode, 1, Integer::sum);
        now.add(inode);
      }
    }
    heldBack = later;
    if (now.isEmpty()) {
      return Optional.empty();
    }
    sent.put(++closings, now);
    return Optional.of(new Closing(incarnation.get(), closings, now));
  }

  private boolean isTold(long inode) {
    return toTell.contains(inode) || (page.isPresent() && page.get().inodes().contains(inode));
  }

  /** Handles an acknowledged batch, and returns the next one, as {@link #close} does. */
  Optional<Closing> closed(Closing which) {
    List<Long> inodes = sent.remove(which.number());
    if (inodes != null) {
      unanswered.remove(which.number());
      strays.remove(which.number());
      for (long inode : inodes) {
        closing.computeIfPresent(inode, (i, n) -> n > 1 ? n - 1 : null);
      }
    }
    return nextClosing();
  }

  /** Handles a missing reply. The batch may have arrived, so it is resent with the same number. */
  void notClosed(Closing which) {
    if (sent.containsKey(which.number())) {
      unanswered.add(which.number());
    }
  }

  /** Handles a batch that reached a newer incarnation, which may have counted later opens. */
  void staleCloses(Closing which) {
    if (incarnation.filter(which.incarnation()::equals).isPresent()) {
      incarnation = Optional.empty();
    }
    notClosed(which);
  }

  /** Returns the batches to resend. Their replies are handled like those of first attempts. */
  List<Closing> again() {
    if (incarnation.isEmpty()) {
      return List.of();
    }
    Incarnation now = incarnation.get();
    List<Closing> again =
        unanswered.stream()
            .map(n -> new Closing(now, n, Objects.requireNonNull(sent.get(n))))
            .toList();
    unanswered.clear();
    return again;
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

  boolean holdsBack() {
    return !heldBack.isEmpty();
  }

  // ---- locks

  /** Whether the Volume has confirmed that this client may grant the file's locks locally. */
  boolean hasLocks(long inode) {
    return locks.get(inode) == Claim.GIVEN;
  }

  /**
   * Registers a lock claim, which the Volume may grant even if no reply comes.
   *
   * @return the current incarnation, if known, and session
   */
  Asked claimsLocks(long inode) {
    locks.putIfAbsent(inode, Claim.ASKED);
    return asked();
  }

  private Asked asked() {
    return new Asked(incarnation, names);
  }

  /** The files whose locks this client has claimed, or asked for. */
  List<Long> claimed() {
    return List.copyOf(locks.keySet());
  }

  /** The client has no locks on the file any more. */
  void revoked(long inode) {
    locks.replace(inode, Claim.ASKED);
  }

  /** The previous process had locks on the file; its claim is reported as this one's. */
  void inherits(long inode) {
    if (counts.containsKey(inode)) {
      locks.put(inode, Claim.KNOWN);
      toTell.add(inode);
    }
  }

  /** Drops the claim. The Volume grants the file's locks from now on. */
  void sharesLocks(long inode) {
    locks.remove(inode);
  }

  /**
   * Handles the reply to a lock claim.
   *
   * @param asked the result of {@link #claimsLocks}
   * @return false if the incarnation or session has changed since, so that the claim must be sent
   *     again
   */
  boolean locksAnswered(long inode, boolean given, Asked asked) {
    if (!given) {
      locks.remove(inode, Claim.ASKED); // earlier locks are reported until they are shared

    } else if (asked().equals(asked)) {
      locks.replace(inode, Claim.GIVEN);
    }
    return !given || asked().equals(asked);
  }

  // ---- the incarnation

  /**
   * Whether to poll the incarnation now; if so, {@link #answered} or {@link #unanswered} follows.
   */
  boolean asks() {
    boolean isUsed =
        !(counts.isEmpty() && underWay.isEmpty() && sent.isEmpty() && heldBack.isEmpty());
    boolean now = !asking && isUsed;
    asking |= now;
    return now;
  }

  Optional<Incarnation> incarnation() {
    return incarnation;
  }

  boolean isUnknown() {
    return incarnation.isEmpty();
  }

  /** Records that the Volume may have no state of this client, whether or not it has restarted. */
  void unknownAgain() {
    names++;
    locks.replaceAll((inode, claim) -> claim == Claim.ASKED ? claim : Claim.KNOWN);
    incarnation = Optional.empty();
    page = Optional.empty();
  }

  /** Whether no open count is left to report. */
  boolean hasTold() {
    return toTell.isEmpty() && page.isEmpty() && (incarnation.isPresent() || counts.isEmpty());
  }

  /**
   * Like {@link #hasTold}, and no open that an earlier incarnation may have counted is in flight.
   */
  boolean hasReported() {
    return hasTold() && underWay.stream().noneMatch(o -> o.inPass);
  }

  void unanswered() {
    asking = false;
  }

  /** Handles the reply to a poll; returns whether the incarnation has changed. */
  boolean answered(Incarnation now) {
    asking = false;
    if (incarnation.filter(now::equals).isPresent()) {
      return false;
    }
    incarnation = Optional.of(now);
    page = Optional.empty();
    toTell.addAll(counts.keySet());
    pass.clear();
    pass.addAll(counts.keySet());
    strays.addAll(sent.keySet());
    locks.replaceAll((inode, claim) -> claim == Claim.ASKED ? claim : Claim.KNOWN);
    underWay.forEach(o -> o.inPass = true);
    return true;
  }

  // ---- reporting

  /** Returns the next page to report, if any; {@link #told} or {@link #notTold} follows. */
  Optional<Page> nextPage() {
    if (incarnation.isEmpty() || page.isPresent()) {
      return Optional.empty();
    }
    List<OpenCount> files = new ArrayList<>();
    Set<Long> inodes = new HashSet<>();
    for (Iterator<Long> i = toTell.iterator();
        i.hasNext() && files.size() < VolumeCommand.MAX_REOPENED; ) {
      long inode = i.next();
      if (!closing.containsKey(inode)) {
        i.remove();
        boolean mayHaveLocks = locks.getOrDefault(inode, Claim.ASKED) != Claim.ASKED;
        files.add(new OpenCount(inode, Objects.requireNonNull(counts.get(inode)), mayHaveLocks));
        inodes.add(inode);
      }
    }
    if (files.isEmpty()) {
      return Optional.empty();
    }
    underWay.stream().filter(o -> o.maySee(inodes)).forEach(o -> o.inPage = true);
    page = Optional.of(new Page(incarnation.get(), ++round, files, inodes));
    return page;
  }

  /**
   * Handles an acknowledged page, and returns the closes that waited for it, as {@link #close}
   * does.
   */
  Optional<Closing> told(Page which) {
    if (!isCurrent(which)) {
      return Optional.empty();
    }
    page = Optional.empty();
    pass.removeAll(which.inodes());
    return nextClosing();
  }

  /** Handles a missing reply. The page may have arrived, and its files are reported again. */
  void notTold(Page which) {
    if (isCurrent(which)) {
      page = Optional.empty();
      toTell.addAll(which.inodes());
    }
  }

  /** Handles a page that reached a newer incarnation. */
  void stale(Page which) {
    if (isCurrent(which)) {
      notTold(which);
      incarnation = Optional.empty();
    }
  }

  private boolean isCurrent(Page which) {
    return page.filter(p -> p.round() == which.round()).isPresent();
  }
}
