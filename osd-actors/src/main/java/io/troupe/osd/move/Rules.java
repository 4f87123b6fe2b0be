package io.troupe.osd.move;

import java.util.EnumSet;
import java.util.Set;

/** What a move rests on. Only tests leave a rule out, to see it missed. */
public record Rules(Set<Rule> kept) {
  /** One of them. */
  public enum Rule {
    /** Writes and hole punches are mirrored to the target. */
    COPY_WHAT_CHANGES,
    /** Liveness: clients pause for the last sync. */
    HOLD_WRITES,
    /** Liveness: clients cannot change the file faster than the target follows. */
    THROTTLE_CLIENTS,
    /** A sync allows the switch only if the file has not changed since it was sent. */
    SYNC_AFTER_LAST_CHANGE,
    /** The other OSD has all of it on its disk before it serves. */
    SYNC_COPIES,
    /** Where the other one may have lost copies it gets all of them again. */
    COMPARE_INCARNATIONS,
    /** What a truncate cuts off may have been copied. */
    MIRROR_TRUNCATES,
    /** Data written after a truncate reaches the target after that truncate. */
    TRUNCATE_FIRST,
    /** Blocks that a truncate frees during a read would look damaged. */
    NO_READS_BESIDE_TRUNCATES,
    /** A copy that comes late, of an earlier attempt, is older than what is there. */
    NUMBER_ATTEMPTS,
    /** What an earlier attempt has left is none of the file. */
    BEGIN_WITH_NOTHING,
    /** Who takes an unfinished copy for the content is sent to an MRC. */
    SEND_CLIENTS_AWAY,
    /** A file that is deleted is so at the other one, too. */
    DELETE_BOTH,
    /** Who has the content can say what became of writes to the one before. */
    NAME_WHO_HAD_IT
  }

  public static final Rules ALL = new Rules(EnumSet.allOf(Rule.class));

  public static Rules without(Rule rule) {
    return new Rules(EnumSet.complementOf(EnumSet.of(rule)));
  }

  public boolean keep(Rule rule) {
    return kept.contains(rule);
  }
}
