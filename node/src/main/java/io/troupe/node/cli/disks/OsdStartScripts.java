package io.troupe.node.cli.disks;

import io.troupe.node.runtime.DataDiskGuard;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;

/** Shell scripts that each run an OSD in the foreground, for any service manager. */
record OsdStartScripts(Path directory, UserPrincipal user, String launcher, DataDiskGuard disks)
    implements OsdServices {
  @Override
  public String suffix() {
    return ".sh";
  }

  @Override
  public String render(Path data, String options) {
    return """
        #!/bin/sh
        DATA="%s"
        export TROUPE_NODE_DIR=%s
        exec %s node --data "$DATA" %s "$@"
        """
        .formatted(
            data,
            NodeDefinitions.quote(directory.toAbsolutePath().toString()),
            NodeDefinitions.quote(launcher),
            options);
  }

  @Override
  public void requireDisks(String name, Path data, Path index) {
    disks.record(data); // without the index disk, the link to the index is broken
  }
}
