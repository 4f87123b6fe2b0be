package io.troupe.node.cli.backup;

import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Repository;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe backup list DEST}. */
@Command(
    name = "list",
    description = "List the backups in a destination, oldest first.",
    mixinStandardHelpOptions = true)
final class BackupListCommand implements Callable<Integer> {
  private static final String ROW = "%-24s %10s %10s %10s  %s%n";

  /** A person waits for the list, and no work is lost if it fails. */
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(30);

  @Parameters(index = "0", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    try (Destination destination = options.destination(location, RETRY_LIMIT)) {
      ManifestStore manifests = new ManifestStore(Repository.open(destination, options.password()));
      List<Map<String, Object>> rows = new ArrayList<>();
      int status = 0;
      if (!json) {
        System.out.printf(ROW, "NAME", "FILES", "SIZE", "ADDED", "VOLUME");
      }
      for (ManifestStore.Id id : manifests.list()) {
        try {
          Manifest m = manifests.read(id);
          if (json) {
            rows.add(toJson(m));
          } else {
            System.out.printf(
                ROW,
                m.name(),
                m.inodes(),
                ByteSize.format(m.fileBytes()),
                ByteSize.format(m.addedBytes()),
                m.volume().name()
                    + (m.leftOut().isEmpty()
                        ? ""
                        : " (may lack the latest changes of "
                            + String.join(", ", m.leftOut())
                            + ")"));
          }
        } catch (DamagedFileException e) {
          System.err.println("troupe: " + e.getMessage());
          status = 1;
        }
      }
      if (json) {
        System.out.println(JsonOutput.of(rows));
      }
      return status;
    }
  }

  static Map<String, Object> toJson(Manifest m) {
    return Map.of(
        "name",
        m.name(),
        "number",
        m.sequence(),
        "time",
        m.time().toString(),
        "volume",
        m.volume().name(),
        "files",
        m.inodes(),
        "sizeBytes",
        m.fileBytes(),
        "addedBytes",
        m.addedBytes(),
        "shares",
        m.shares().size(),
        "leftOut",
        m.leftOut());
  }
}
