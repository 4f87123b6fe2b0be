package io.troupe.node.cli.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.Repository;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe backup password DEST --password-file OLD --new-password-file NEW}. */
@Command(
    name = "password",
    description =
        "Change the password of all backups in a destination. The data is not encrypted again, so an earlier copy of the file config still opens it with the old password.",
    mixinStandardHelpOptions = true)
final class BackupPasswordCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      required = true,
      description = "file whose first line is the new password")
  private @Nullable Path newPasswordFile;

  @Override
  public Integer call() throws IOException {
    Optional<String> current = options.password();
    PasswordFile next = PasswordFile.read(Objects.requireNonNull(newPasswordFile));
    next.checkAsNew(DestinationOptions::warn);
    try (Destination destination = options.destination(location)) {
      Repository.changePassword(destination, current, next.password(), InstantSource.system());
    }
    System.out.println(
        "changed the password of " + location + "; keep a copy of the new one outside the cluster");
    return 0;
  }
}
