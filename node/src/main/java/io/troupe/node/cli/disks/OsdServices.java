package io.troupe.node.cli.disks;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;

/** How a machine runs its OSDs. Each OSD has a definition: a file with its command line. */
sealed interface OsdServices permits SystemdOsdUnits, OsdStartScripts {
  /** The directory of the definitions. */
  Path directory();

  /** The end of a definition's file name. */
  String suffix();

  /** The user who runs the OSDs. */
  UserPrincipal user();

  /**
   * Returns a definition, in the form that {@link NodeDefinitions} reads.
   *
   * @param options the quoted options of {@code troupe node}, without {@code --data}
   */
  String render(Path data, String options);

  /** Makes the OSD's start depend on its disks. */
  void requireDisks(String name, Path data, Path index) throws IOException;
}
