package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * What each member of a set lacks. Blocks are handed out once, in the order of their locations, so
 * that one number tells the next master from where on somebody may lack any. Thread-safe.
 */
final class Coverage {
  /** Nothing is missing. */
  static final long ALL = Long.MAX_VALUE;

  /**
   * Something to be copied.
   *
   * @param from blocks from there on, as far as the index knows them; ALL: none
   * @param written under this master, which may not be in the index yet
   */
  record Lack(long from, Ranges written) {
    boolean isNone() {
      return from == ALL && written.isEmpty();
    }

    long first() {
      return Math.min(from, written.first());
    }
  }

  /** A sync that the member has not answered to yet. */
  private static final class Question {
    final long first;

    /** Without the answer the others were a majority: the member may be short of it. */
    boolean isOwed;

    Question(long first) {
      this.first = first;
    }
  }

  private static final class Member {
    /** It is told of all that it was not asked to sync. */
    boolean isKnown;

    long from = ALL;
    Ranges written = new Ranges();

    /** It has got that since its last mark, which would not tell if it had lost it again. */
    Ranges unmarked = new Ranges();

    /**
     * From there on gaps in {@link #written} were closed that no walk of the index was begun for.
     * The member has what lies in them, perhaps as the only good copy: nothing unchecked may
     * replace it.
     */
    long gaps = ALL;

    /** The same of {@link #unmarked}. */
    long unmarkedGaps = ALL;

    /**
     * What walks have given, and a mark covers. They go in the order of the index: cut out of
     * {@link #written} it would leave more ranges than can be remembered.
     */
    BlockBits given = new BlockBits();

    /** What is being copied. */
    Lack filling = new Lack(ALL, new Ranges());

    final Map<Long, Question> open = new HashMap<>();

    long first() {
      long asked = open.values().stream().mapToLong(q -> q.first).min().orElse(ALL);
      return Math.min(Math.min(asked, filling.first()), Math.min(from, written.first()));
    }
  }

  private final Map<NodeId, Member> members = new HashMap<>();
  private long asked;

  private Member of(NodeId member) {
    return members.computeIfAbsent(member, m -> new Member());
  }

  /** From now on syncs that the member is not asked for count as missing there. */
  synchronized void knows(NodeId member) {
    of(member).isKnown = true;
  }

  /** The member is none any more. */
  synchronized void forget(NodeId member) {
    members.remove(member);
  }

  /**
   * The member is asked to sync something.
   *
   * @param first where that begins
   * @return by which {@link #answered} knows it
   */
  synchronized long asked(NodeId member, long first) {
    of(member).open.put(++asked, new Question(first));
    return asked;
  }

  /** It has told whether it has all that it was to have. */
  synchronized void answered(NodeId member, long question, Ranges written, boolean has) {
    Member m = of(member);
    m.open.remove(question);
    (has ? m.unmarked : m.written).addAll(written);
  }

  /**
   * A majority has synced something: who has not answered yet may lack it, and who was not asked
   * does.
   *
   * @param questions to whom it was asked, and by which numbers
   */
  synchronized void synced(Map<NodeId, Long> questions, Ranges written) {
    members.forEach(
        (node, m) -> {
          Long question = questions.get(node);
          if (question != null) {
            m.open.computeIfPresent(question, (n, q) -> owed(q));
          } else if (m.isKnown) {
            m.written.addAll(written);
          }
        });
  }

  /** The same of those who were asked, before it is certain who they are. */
  synchronized void owes(Map<NodeId, Long> questions) {
    questions.forEach((node, n) -> of(node).open.computeIfPresent(n, (m, q) -> owed(q)));
  }

  private static Question owed(Question q) {
    q.isOwed = true;
    return q;
  }

  /** It may lack what masters before have written from there on. */
  synchronized void lacks(NodeId member, long from) {
    Member m = of(member);
    m.from = Math.min(m.from, from);
  }

  /** It lacks that, which was written under this one. */
  synchronized void lacks(NodeId member, Ranges written) {
    of(member).written.addAll(written);
  }

  /** Whether what the member lacks can be given without the index. */
  synchronized boolean needsNoIndex(NodeId member) {
    Member m = members.get(member);
    return m == null || (m.from == ALL && m.filling.from() == ALL && m.gaps == ALL);
  }

  /** Whether the member has all that was ever synced. */
  synchronized boolean isWhole(NodeId member) {
    Member m = members.get(member);
    return m == null
        || (m.filling.isNone()
            && m.from == ALL
            && m.gaps == ALL
            && m.written.isEmpty()
            && m.open.values().stream().noneMatch(q -> q.isOwed));
  }

  /** From where on it may lack something; {@link #ALL} where it does not. */
  synchronized long first(NodeId member) {
    Member m = members.get(member);
    return m == null ? ALL : m.first();
  }

  /** What is to be copied to it now; what it misses from now on is another matter. */
  synchronized Lack beginFilling(NodeId member) {
    Member m = of(member);
    Ranges written = new Ranges();
    written.addAll(m.written);
    m.filling = new Lack(m.from, m.written);
    m.from = ALL;
    m.written = new Ranges();
    return new Lack(m.filling.from(), written);
  }

  /** Whether its ranges must not be copied before another walk of the index. */
  synchronized boolean hasGaps(NodeId member) {
    return of(member).gaps != ALL;
  }

  /** From where on that walk has to go, which is about to begin; {@link #ALL}: there is no need. */
  synchronized long takeGaps(NodeId member) {
    Member m = of(member);
    long from = m.gaps;
    m.gaps = ALL;
    return from;
  }

  /** A walk of the index has given that, and the member's mark has been advanced since. */
  synchronized void given(NodeId member, Ranges locations) {
    of(member).given.addAll(locations);
  }

  /** Those of some locations that no walk has given. */
  synchronized Ranges notGiven(NodeId member, Ranges locations) {
    return of(member).given.absent(locations);
  }

  /** It has another copy now, or an older state. */
  synchronized void forgetGiven(NodeId member) {
    of(member).given = new BlockBits();
  }

  /** Some of what is being copied is there. */
  synchronized void has(NodeId member, Ranges written) {
    Member m = of(member);
    m.filling.written().removeAll(written);
    m.unmarked.addAll(m.given.absent(written));
  }

  /** Whether it has got something since its last mark. */
  synchronized boolean needsMark(NodeId member) {
    return !of(member).unmarked.isEmpty();
  }

  /** Its mark is about to be advanced: returns what that covers. */
  synchronized Ranges takeUnmarked(NodeId member) {
    Member m = of(member);
    Ranges taken = m.unmarked;
    m.unmarked = new Ranges();
    return taken;
  }

  /** That is done. */
  synchronized void marked(NodeId member) {
    of(member).unmarkedGaps = ALL;
  }

  /** That has failed. */
  synchronized void notMarked(NodeId member, Ranges taken) {
    of(member).unmarked.addAll(taken);
  }

  /** It was started anew, perhaps with its disk as that was at its last mark. */
  synchronized void restarted(NodeId member) {
    lacks(member, takeUnmarked(member));
    Member m = of(member);
    m.gaps = Math.min(m.gaps, m.unmarkedGaps);
    m.unmarkedGaps = ALL;
  }

  /**
   * Where a member lacks more than so many ranges it is taken to lack half as many larger ones, one
   * for each segment at least. See {@link Ranges#coarsen}.
   *
   * @param inUse which segments have not been deleted
   */
  synchronized void coarsen(long settled, int most, IntPredicate inUse) {
    for (Member m : members.values()) {
      m.gaps = Math.min(m.gaps, coarsen(m.written, settled, most, inUse));
      m.unmarkedGaps = Math.min(m.unmarkedGaps, coarsen(m.unmarked, settled, most, inUse));
      m.given.retain(inUse);
    }
  }

  private static long coarsen(Ranges ranges, long settled, int most, IntPredicate inUse) {
    if (ranges.size() <= most) {
      return ALL;
    }
    ranges.retain(inUse);
    return ranges.coarsen(most / 2, settled);
  }

  /** All is there that the walk of the index was to give. */
  synchronized void gotAllBefore(NodeId member) {
    Member m = of(member);
    m.filling = new Lack(ALL, m.filling.written());
  }

  synchronized void filled(NodeId member, boolean whole) {
    Member m = of(member);
    if (whole) {
      forgetGiven(member);
    } else {
      m.from = Math.min(m.from, m.filling.from());
      m.written.addAll(m.filling.written());
    }
    m.filling = new Lack(ALL, new Ranges());
  }
}
