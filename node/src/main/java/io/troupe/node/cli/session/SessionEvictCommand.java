package io.troupe.node.cli.session;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.session.ClientStatus;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe session evict VOLUME ID}. */
@Command(
    name = "evict",
    description =
        "Release a client's locks, open files and delegations. A client that still runs"
            + " starts a new session, and gets EIO on the files that it had locked.",
    mixinStandardHelpOptions = true)
final class SessionEvictCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final VolumeSessionOptions options = new VolumeSessionOptions();

  @Parameters(
      index = "1",
      paramLabel = "ID",
      description = "the client's id in troupe session list")
  private String id = "";

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe = options.connect(parent)) {
      RegisteredVolume volume = options.volume(troupe);
      ClientStatus client =
          troupe.await(troupe.admin().clients(volume.toPublic(), false)).stream()
              .filter(c -> c.id().equals(id))
              .findAny()
              .orElseThrow(
                  () ->
                      new CommandFailedException(
                          "volume %s has no client %s; troupe session list %s shows the ids"
                              .formatted(volume.name(), id, volume.name())));
      troupe.await(troupe.admin().evictClient(volume.toPublic(), id));
      if (client.lockCount() > 0
          && client.silentMillis() < ClientStatus.EVICTION_NOTICE.toMillis()) {
        Thread.sleep(ClientStatus.EVICTION_NOTICE); // until then, the MRC withholds the locks
      }
      System.out.println(
          options.json
              ? JsonOutput.of(
                  Map.of(
                      "id",
                      id,
                      "client",
                      client.label(),
                      "locks",
                      client.lockCount(),
                      "openFiles",
                      client.openFiles()))
              : "Evicted client %s, which had %s and %s"
                  .formatted(
                      id,
                      Pluralizer.count(client.lockCount(), "lock"),
                      Pluralizer.count(client.openFiles(), "open file")));
    }
    return 0;
  }
}
