package io.troupe.fuse.mount;

import java.util.Set;

/** A flag that restricts the use of a mount; see mount(8). */
public enum MountFlag {
  READ_ONLY("ro", 1),
  NO_SETUID("nosuid", 2),
  NO_DEVICES("nodev", 4),
  NO_PROGRAMS("noexec", 8),
  /** Reads do not update access times. The kernel leaves these updates to the FUSE server. */
  NO_ACCESS_TIMES("noatime", 1024);

  private final String option;

  /** The MS_ constant of mount(2). */
  private final long flag;

  MountFlag(String option, long flag) {
    this.option = option;
    this.flag = flag;
  }

  static long flags(Set<MountFlag> all) {
    return all.stream().mapToLong(r -> r.flag).sum();
  }

  /** Returns the option name for mount(8) and fusermount3. */
  String option() {
    return option;
  }
}
