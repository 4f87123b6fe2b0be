package io.troupe.lsm.group;

/**
 * How far a group member has caught up.
 *
 * @param complete whether the member has all committed entries except those in flight; until then
 *     it does not help to form a quorum
 * @param percent approximate progress; 100 if complete
 */
public record CatchUpProgress(boolean complete, int percent) {
  /** The progress of a member that knows no master yet. */
  public static final CatchUpProgress UNKNOWN = new CatchUpProgress(false, 0);
}
