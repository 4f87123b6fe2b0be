package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogEpochIndex;
import java.util.Optional;

/**
 * The state that a member loads from disk at startup.
 *
 * @param promised the highest promised epoch, or 0
 * @param applied the position that the group's ranges reflect
 * @param installing if present, the ranges are invalid and the staged snapshot must replace them
 */
record ReplicatedLogStartupState(
    LogEpochIndex logSummary,
    long promised,
    LogPositionWithMembership applied,
    Optional<LogPositionWithMembership> installing) {}
