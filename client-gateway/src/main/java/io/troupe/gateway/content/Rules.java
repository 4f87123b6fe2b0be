package io.troupe.gateway.content;

import java.util.EnumSet;
import java.util.Set;

/** What the promise of a flush rests on. Only tests leave a rule out, to see it missed. */
public record Rules(Set<Rule> kept) {
  /** One of them. */
  public enum Rule {
    /** A sync by another incarnation than that of the writes has not made them durable. */
    COMPARE_INCARNATIONS,
    /** What an OSD did not sync is still to be synced. */
    SYNC_AGAIN,
    /** A write that was under way when a loss was told may be a part of it. */
    TELL_WRITES_OF_A_LOSS,
    /** A write counts for the size of the file only with the epoch that it was made in. */
    COUNT_WRITES_OF_THEIR_EPOCH,
    /** What lies behind all that was written waits for a truncate that says so. */
    WAIT_FOR_TRUNCATE,
    /** What the MRC was not told is still to be told. */
    REPORT_AGAIN,
    /** Who asks for a flush while one is under way gets another one. */
    FLUSH_IN_TURN,
    /** Where closes leave it to OSDs to sync, an fsync asks those that others wrote to, too. */
    SYNC_FOR_OTHERS,
    /** What was written again is to be synced once more. */
    SYNC_REWRITES,
    /** And tells what an OSD has lost of what a close left to it. */
    REMEMBER_WHAT_IS_LEFT,
    /** After a takeover, an fsync also checks the writes that were not in the journal. */
    LOG_UNSYNCED_WRITES
  }

  public static final Rules ALL = new Rules(EnumSet.allOf(Rule.class));

  public static Rules without(Rule rule) {
    return new Rules(EnumSet.complementOf(EnumSet.of(rule)));
  }

  boolean keep(Rule rule) {
    return kept.contains(rule);
  }
}
