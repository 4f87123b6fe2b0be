package io.troupe.node.cli.share;

import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe share smb PATH}. */
@Command(
    name = "smb",
    description =
        "Print a section for Samba's smb.conf that shares a directory of a mounted volume. Check the installed configuration with troupe doctor.",
    mixinStandardHelpOptions = true)
final class ShareSmbCommand implements Callable<Integer> {
  @Parameters(paramLabel = "PATH", description = "directory in a mounted volume")
  private Path path = Path.of("");

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "name of the share (default: the name of the directory)")
  private @Nullable String name;

  @Option(
      names = "--exclusive",
      description =
          "let SMB clients cache files (oplocks and leases); safe only if nothing but this Samba server uses the directory")
  private boolean exclusive;

  @Option(
      names = "--smb-conf",
      paramLabel = "FILE",
      description =
          "the configuration whose global VFS modules the share keeps (default: /etc/samba/smb.conf)")
  private @Nullable Path configuration;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PathInMountedVolume directory = PathInMountedVolume.of(path);
    if (!Files.isDirectory(directory.real())) {
      throw new CommandFailedException(path + " is not a directory; name the directory to share");
    }
    String shareName =
        name != null
            ? name
            : Objects.toString(directory.real().getFileName(), directory.mount().volume());
    System.out.print(
        new SambaShare(shareName, directory.real(), exclusive).section(globalModules()));
    SharedMountCheck.problems(directory.mount(), exclusive)
        .forEach(problem -> System.err.println("troupe: warning: " + problem.text()));
    return 0;
  }

  private List<String> globalModules() throws IOException, InterruptedException {
    if (configuration == null && !SambaConfigurationCheck.hasDefaultServer()) {
      return List.of();
    }
    Path file = Objects.requireNonNullElse(configuration, SambaConfigurationCheck.DEFAULT_FILE);
    Optional<List<String>> modules = SambaInstallation.globalModules(file);
    if (modules.isEmpty()) {
      String problem =
          "Samba cannot load %s, so its global VFS modules are unknown; run testparm on it to see why"
              .formatted(file);
      if (configuration != null) {
        throw new CommandFailedException(problem);
      }
      System.err.println("troupe: warning: " + problem);
    }
    return modules.orElse(List.of());
  }
}
