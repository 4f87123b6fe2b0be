package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.List;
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
   * @param from blocks of masters before from there on, as far as the index knows them; ALL: none
   * @param written under this one, which may not be in the index yet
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

  /** Whether the member has all that masters before have written. */
  synchronized boolean hasAllBefore(NodeId member) {
    Member m = members.get(member);
    return m == null || (m.from == ALL && m.filling.from() == ALL);
  }

  /** Whether the member has all that was ever synced. */
  synchronized boolean isWhole(NodeId member) {
    Member m = members.get(member);
    return m == null
        || (m.filling.isNone()
            && m.from == ALL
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

  /** Some of what is being copied is there. */
  synchronized void has(NodeId member, Ranges written) {
    hasMarked(member, written);
    of(member).unmarked.addAll(written);
  }

  /** The same, and its mark has been advanced since. */
  synchronized void hasMarked(NodeId member, Ranges written) {
    of(member).filling.written().removeAll(written);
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

  /** That has failed. */
  synchronized void notMarked(NodeId member, Ranges taken) {
    of(member).unmarked.addAll(taken);
  }

  /** It was started anew, perhaps with its disk as that was at its last mark. */
  synchronized void restarted(NodeId member) {
    lacks(member, takeUnmarked(member));
  }

  /**
   * Where a member lacks more than so many ranges it is taken to lack half as many larger ones, one
   * for each segment at least. See {@link Ranges#coarsen}.
   *
   * @param inUse which segments have not been deleted
   */
  synchronized void coarsen(long settled, int most, IntPredicate inUse) {
    for (Member m : members.values()) {
      for (Ranges ranges : List.of(m.written, m.unmarked)) {
        if (ranges.size() > most) {
          ranges.retain(inUse);
          ranges.coarsen(most / 2, settled);
        }
      }
    }
  }

  /** All is there that masters before have written. */
  synchronized void gotAllBefore(NodeId member) {
    Member m = of(member);
    m.filling = new Lack(ALL, m.filling.written());
  }

  synchronized void filled(NodeId member, boolean whole) {
    Member m = of(member);
    if (!whole) {
      m.from = Math.min(m.from, m.filling.from());
      m.written.addAll(m.filling.written());
    }
    m.filling = new Lack(ALL, new Ranges());
  }
}
