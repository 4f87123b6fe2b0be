package io.troupe.gateway.data;

import java.util.EnumSet;
import java.util.Set;

/** The safety rules of flushing. Only tests disable a rule, to check that they detect the fault. */
public record FlushSafetyRules(Set<Rule> enabled) {
  /** A rule that tests can disable. */
  public enum Rule {
    /** A sync makes writes durable only if the incarnation that acknowledged them performs it. */
    COMPARE_INCARNATIONS,
    /** Writes stay unsynced after a failed sync. */
    SYNC_AGAIN,
    /** A write that is in flight when a loss is reported fails too. */
    TELL_WRITES_OF_A_LOSS,
    /** A write extends the file only within its own truncate epoch. */
    COUNT_WRITES_OF_THEIR_EPOCH,
    /**
     * A write beyond the written size that a running truncate has declared waits for that truncate.
     */
    WAIT_FOR_TRUNCATE,
    /** A failed size report is repeated. */
    REPORT_AGAIN,
    /** A flush that is requested during another one runs afterwards. */
    FLUSH_IN_TURN,
    /**
     * An fsync also syncs the OSDs that other clients wrote to, since their closes may not have
     * waited.
     */
    SYNC_FOR_OTHERS,
    /** Replayed writes are synced again. */
    SYNC_REWRITES,
    /** An fsync reports the loss of data whose sync an earlier close did not wait for. */
    REMEMBER_WHAT_IS_LEFT,
    /** A write and its size are kept, to be sent again, until they are on stable storage. */
    KEEP_UNTIL_DURABLE,
    /** After a takeover, an fsync also checks the writes that were not in the journal. */
    LOG_UNSYNCED_WRITES,
    /** A read returns EIO instead of zeros for data that was written and is missing. */
    DETECT_LOST_DATA,
    /** The MRC stores that a file has holes before the first one is punched. */
    ANNOUNCE_HOLES,
    /** A writer without a delegation asks the MRC every few seconds for a pending truncate. */
    CHECK_FOR_TRUNCATES
  }

  public static final FlushSafetyRules ALL = new FlushSafetyRules(EnumSet.allOf(Rule.class));

  public static FlushSafetyRules without(Rule rule) {
    return new FlushSafetyRules(EnumSet.complementOf(EnumSet.of(rule)));
  }

  boolean isEnabled(Rule rule) {
    return enabled.contains(rule);
  }
}
