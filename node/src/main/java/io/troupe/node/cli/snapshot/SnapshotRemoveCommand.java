package io.troupe.node.cli.snapshot;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.JsonOutput;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code troupe snapshot remove VOLUME NAME...}. */
@Command(
    name = "remove",
    description = "Remove snapshots. The space that only they held is freed in the background.",
    mixinStandardHelpOptions = true)
final class SnapshotRemoveCommand extends AbstractSnapshotCommand {
  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "NAME...",
      description = "names of the snapshots; nothing is removed if one is unknown")
  private List<String> names = new ArrayList<>();

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotList list = list(troupe, fs);
    List<String> known = names.stream().distinct().map(name -> find(list, name).name()).toList();
    for (String name : known) {
      troupe.await(fs.snapshots().remove(name)).orThrow();
      if (!json) {
        System.out.println("snapshot " + FileNameTextEncoding.escape(name) + " removed");
      }
    }
    if (json) {
      System.out.println(JsonOutput.of(Map.of("removed", known)));
    }
    return 0;
  }
}
