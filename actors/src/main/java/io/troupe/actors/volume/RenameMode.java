package io.troupe.actors.volume;

/** Flags of {@code renameat2(2)}. */
public enum RenameMode {
  REPLACE,
  NO_REPLACE,
  EXCHANGE,
  /**
   * Like {@link #REPLACE}, but leaves a character device 0:0 under the old name, which overlayfs
   * treats as a deleted entry. Supported from {@link
   * io.troupe.actors.directory.ProtocolVersions#WHITEOUTS} on; EXDEV across partitions.
   */
  WHITEOUT,
  /** Like {@link #NO_REPLACE}, but leaves a whiteout. */
  NO_REPLACE_WHITEOUT;

  /** Whether the new name must not exist. */
  public boolean wantsFreeName() {
    return this == NO_REPLACE || this == NO_REPLACE_WHITEOUT;
  }

  /** Whether an existing target may be replaced. */
  public boolean mayReplace() {
    return this == REPLACE || this == WHITEOUT;
  }

  public boolean leavesWhiteout() {
    return this == WHITEOUT || this == NO_REPLACE_WHITEOUT;
  }
}
