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
 * What a client has open in one partition, as the Volume should have counted it, and what of it is
 * to be told again since the Volume began anew. It counts up to what it is told. So that this comes
 * to what the client has:
 *
 * <ul>
 *   <li>a file is told while no close of it is under way, and none is sent until that is
 *       acknowledged;
 *   <li>an open that is answered meanwhile may be one of those told or one more, so that its file
 *       is told once more;
 *   <li>closes are sent under a number, and again until they are answered: the Volume carries each
 *       number out once.
 * </ul>
 *
 * <p>Not thread-safe; no I/O.
 */
final class PartitionOpens {
  /** An open that is asked for. */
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

  /** Told together, in one message. */
  record Page(Incarnation incarnation, long round, List<OpenCount> files, Set<Long> inodes) {}

  /** Closes sent together, in one message. */
  record Closing(Incarnation incarnation, long number, List<Long> inodes) {}

  /** Numbers of closes under way are less than this apart: half of what a Volume can tell. */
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

  /** Of those that were sent: to somebody who may not have counted the opens that they end. */
  private final Set<Long> strays = new HashSet<>();

  /** Of those that were sent: nobody answered. */
  private final Set<Long> unanswered = new LinkedHashSet<>();

  /** Who tells whose the locks of a file are. */
  private enum Claim {
    /** The Volume was asked to leave that to this client, which has no locks of the file yet. */
    ASKED,
    /** An earlier incarnation did, so that there may be some. */
    KNOWN,
    /** The Volume has said since it began that this client does. */
    GIVEN
  }

  /**
   * Who was asked for locks.
   *
   * @param names how often this client has got another name before
   */
  record Asked(Optional<Incarnation> incarnation, long names) {}

  private final Map<Long, Claim> locks = new HashMap<>();
  private long names;

  private final Set<Long> toTell = new LinkedHashSet<>();
  private Optional<Page> page = Optional.empty();

  /** Of all that was open when another incarnation was seen: what it has not been told yet. */
  private final Set<Long> pass = new HashSet<>();

  // ---- opens and closes

  /**
   * An open is about to be asked for.
   *
   * @param inode empty where the answer tells it
   */
  Opening begin(OptionalLong inode) {
    Opening opening = new Opening(inode);
    // A stray close may take this open away instead of the one that it was meant for.
    opening.inPass = !pass.isEmpty() || !strays.isEmpty();
    opening.inPage = page.isPresent() && opening.maySee(page.get().inodes());
    underWay.add(opening);
    return opening;
  }

  /** It succeeded. */
  void opened(Opening opening, long inode) {
    underWay.remove(opening);
    int n = counts.merge(inode, 1, Integer::sum);
    // Seen by an incarnation that is no more, or swallowed by what was told meanwhile; a single
    // open is nothing that could be swallowed.
    if (opening.inPass || (opening.inPage && n > 1)) {
      toTell.add(inode);
    }
  }

  void failed(Opening opening) {
    underWay.remove(opening);
  }

  /**
   * Opens are given back; returns what to send now, of which {@link #closed} or {@link #notClosed}
   * is to be told. The rest waits for that, or for what is being told.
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

  /** The Volume has them; returns what waited for that, as {@link #close} does. */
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

  /** Nobody answered: they may have arrived, and are sent again under their number. */
  void notClosed(Closing which) {
    if (sent.containsKey(which.number())) {
      unanswered.add(which.number());
    }
  }

  /** There is another incarnation by now, which may have counted what was opened since. */
  void staleCloses(Closing which) {
    if (incarnation.filter(which.incarnation()::equals).isPresent()) {
      incarnation = Optional.empty();
    }
    notClosed(which);
  }

  /** What to send again; for each, the same follows as for the first time. */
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
   * Whether a close of the file is under way. A Volume that has begun anew may take an open that it
   * has counted since for the one that ends, and all that goes with the last one.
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

  /** Whether the Volume is known to leave the locks of a file to this client. */
  boolean hasLocks(long inode) {
    return locks.get(inode) == Claim.GIVEN;
  }

  /**
   * The Volume is asked for them, and may have given them even where no answer comes.
   *
   * @return which one, as far as it is known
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

  /** From now on the Volume tells whose they are. */
  void sharesLocks(long inode) {
    locks.remove(inode);
  }

  /**
   * The answer to that.
   *
   * @param asked as it was told then
   * @return false where another one may serve since, or knows this client by another name: it is to
   *     be asked again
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

  /** Whether to ask now; then {@link #answered} or {@link #unanswered} follows. */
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

  /** Who counts knows nothing of this client any more, whether or not it has begun anew. */
  void unknownAgain() {
    names++;
    locks.replaceAll((inode, claim) -> claim == Claim.ASKED ? claim : Claim.KNOWN);
    incarnation = Optional.empty();
    page = Optional.empty();
  }

  /** Nothing is left to be told. */
  boolean hasTold() {
    return toTell.isEmpty() && page.isEmpty() && (incarnation.isPresent() || counts.isEmpty());
  }

  /** Nor is an open under way that an earlier incarnation may have counted. */
  boolean hasReported() {
    return hasTold() && underWay.stream().noneMatch(o -> o.inPass);
  }

  void unanswered() {
    asking = false;
  }

  /** Whether it is another one than before. */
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

  // ---- telling

  /** What to tell now, if anything; then {@link #told} or {@link #notTold} follows. */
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

  /** It was acknowledged; returns closes that waited for that, as {@link #close} does. */
  Optional<Closing> told(Page which) {
    if (!isCurrent(which)) {
      return Optional.empty();
    }
    page = Optional.empty();
    pass.removeAll(which.inodes());
    return nextClosing();
  }

  /** Nobody answered: it may have arrived, and is told again. */
  void notTold(Page which) {
    if (isCurrent(which)) {
      page = Optional.empty();
      toTell.addAll(which.inodes());
    }
  }

  /** There is another incarnation by now. */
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
