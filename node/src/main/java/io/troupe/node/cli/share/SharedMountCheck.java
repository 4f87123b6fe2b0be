package io.troupe.node.cli.share;

import io.troupe.fuse.ops.MountProperties;
import io.troupe.node.cli.connection.TroupeMountTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Checks that a mount is fit for Samba. */
final class SharedMountCheck {
  private SharedMountCheck() {}

  static List<SambaProblem> problems(TroupeMountTable.Mount mount, boolean isExclusive)
      throws IOException {
    String subject = "the mount " + mount.directory();
    List<SambaProblem> problems = new ArrayList<>();
    if (!TroupeMountTable.hasOption(mount, "allow_other")) {
      problems.add(
          new SambaProblem(
              true,
              subject
                  + " admits only the user who mounted it; mount as root, or with -Dtroupe.fuse.allow-other=true"));
    }
    MountProperties properties;
    try {
      properties = MountProperties.of(mount.directory());
    } catch (IOException e) {
      problems.add(
          new SambaProblem(
              false,
              subject
                  + " does not report its consistency; run this command as root, and troupe remount if an older release serves the mount"));
      return problems;
    }
    if (!properties.isStrict() && !isExclusive) {
      problems.add(
          new SambaProblem(
              true, subject + " can show outdated files; mount with --consistency strict"));
    }
    if (properties.isRestricted()) {
      problems.add(
          new SambaProblem(
              false,
              subject
                  + " has a restricted access key; make sure that the key maps all of Samba's users, and root"));
    }
    return problems;
  }
}
