package io.troupe.osd.migration;

import java.util.EnumSet;
import java.util.Set;

/**
 * The rules that make a migration correct. Only tests disable a rule, to check that they detect the
 * fault.
 */
public record MigrationSafetyRules(Set<Rule> enabled) {
  /** A rule that a test can disable. */
  public enum Rule {
    /** Writes and hole punches are mirrored to the target. */
    COPY_WHAT_CHANGES,
    /** Liveness: clients pause for the last sync. */
    HOLD_WRITES,
    /** Liveness: clients cannot change the file faster than the target follows. */
    THROTTLE_CLIENTS,
    /** A sync allows the switch only if the file has not changed since it was sent. */
    SYNC_AFTER_LAST_CHANGE,
    /** The target syncs all data before it serves the file. */
    SYNC_COPIES,
    /** If the target may have lost data, everything is copied again. */
    COMPARE_INCARNATIONS,
    /** Truncates are mirrored, because the truncated data may already have been copied. */
    MIRROR_TRUNCATES,
    /** Data written after a truncate reaches the target after that truncate. */
    TRUNCATE_FIRST,
    /** Blocks that a truncate frees during a read would look damaged. */
    NO_READS_BESIDE_TRUNCATES,
    /** Delayed data of an earlier attempt is rejected, because it may be stale. */
    NUMBER_ATTEMPTS,
    /** The target deletes the data of an earlier attempt first. */
    BEGIN_WITH_NOTHING,
    /** A client that accesses an unfinished copy is referred to the MRC. */
    SEND_CLIENTS_AWAY,
    /** Deleting the file also deletes it at the target. */
    DELETE_BOTH,
    /** The new owner can answer syncs for writes that a former owner acknowledged. */
    NAME_WHO_HAD_IT,
    /** The blocks that are preserved for snapshots during a migration are sent to the target. */
    MIRROR_VERSIONS,
    /**
     * With snapshots, the source commits all changes before the switch, because only a commit
     * preserves blocks.
     */
    COMMIT_BEFORE_SWITCH
  }

  public static final MigrationSafetyRules ALL =
      new MigrationSafetyRules(EnumSet.allOf(Rule.class));

  public static MigrationSafetyRules without(Rule rule) {
    return new MigrationSafetyRules(EnumSet.complementOf(EnumSet.of(rule)));
  }

  public boolean isEnabled(Rule rule) {
    return enabled.contains(rule);
  }
}
