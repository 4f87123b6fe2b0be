package io.troupe.lsm.pekko;

import io.troupe.lsm.KeyRange;
import io.troupe.lsm.group.GroupRanges;
import java.util.List;

/**
 * Computes the key ranges that a replicated group must own for the events and durable states of
 * some persistence ids. They cover all writes sent to a {@link CommitRoute}, which excludes
 * snapshots and the {@code lsm-journal.query-index} entries.
 */
public final class PersistenceRanges {
  private PersistenceRanges() {}

  /** Returns the ranges of one persistence id. */
  public static List<GroupRanges.Owned> ofId(String id) {
    byte[] plain = PersistenceKeyCodec.plain(id);
    KeyRange singleKey = KeyRange.between(plain, PersistenceKeyCodec.next(id));
    return of(KeyRange.prefix(PersistenceKeyCodec.next(id)), singleKey);
  }

  /** Returns the ranges of all persistence ids with a prefix. */
  public static List<GroupRanges.Owned> ofPrefix(String prefix) {
    KeyRange all = KeyRange.prefix(PersistenceKeyCodec.plain(prefix));
    return of(all, all);
  }

  private static List<GroupRanges.Owned> of(KeyRange numbered, KeyRange plain) {
    return List.of(
        new GroupRanges.Owned(EventJournalIndexLayout.EVENTS, numbered),
        new GroupRanges.Owned(EventJournalIndexLayout.HIGHEST, plain),
        new GroupRanges.Owned(EventJournalIndexLayout.DELETED, plain),
        new GroupRanges.Owned(DurableStateIndexLayout.STATES, plain));
  }
}
