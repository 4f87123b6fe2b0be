package io.troupe.node.cli.snapshot;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code troupe snapshot create VOLUME [NAME]}. */
@Command(
    name = "create",
    description =
        "Take a snapshot of a whole volume, and print its name. It includes open files and the changes that mounts have buffered.",
    mixinStandardHelpOptions = true)
final class SnapshotCreateCommand extends AbstractSnapshotCommand {
  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NAME",
      description = "name of the snapshot (default: the current time in UTC)")
  private @Nullable String name;

  @Override
  void checkArguments() {
    if (name != null && !SnapshotInfo.isValidName(name)) {
      throw new CommandFailedException(
          "'"
              + FileNameTextEncoding.escape(name)
              + "' cannot name a snapshot; use a file name of 1 to "
              + Name.MAX_BYTES
              + " bytes, without slashes and control characters");
    }
  }

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotInfo snapshot =
        troupe
            .await(
                fs.snapshots()
                    .create(Objects.requireNonNullElse(name, ""), SnapshotInfo.Origin.MANUAL))
            .orThrow();
    // A valid name has no control characters, and scripts need it unchanged.
    System.out.println(json ? JsonOutput.of(SnapshotFormatter.toJson(snapshot)) : snapshot.name());
    if (!snapshot.leftOut().isEmpty()) {
      System.err.println("troupe: warning: " + SnapshotFormatter.leftOut(snapshot));
    }
    return 0;
  }
}
