package io.troupe.lsm.tool;

import java.util.List;

/**
 * The result of a repair.
 *
 * @param losses the unrecoverable data
 * @param steps the steps performed, or planned in a dry run
 * @param notes warnings about further losses that cannot be identified
 */
public record RepairReport(
    Outcome outcome, List<Loss> losses, List<String> steps, List<String> notes) {

  /** The overall status. */
  public enum Outcome {
    /** The store was intact. */
    WHOLE,
    /** A dry run found damage; nothing was changed. */
    PLANNED,
    /** The store was repaired, and now opens and verifies. */
    REPAIRED
  }
}
