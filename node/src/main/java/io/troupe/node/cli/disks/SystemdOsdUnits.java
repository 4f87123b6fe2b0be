package io.troupe.node.cli.disks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.runtime.DurableFileWriter;
import io.troupe.node.runtime.ProcessUser;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Instances of the packaged unit {@code troupe@.service}.
 *
 * @param etc {@code /etc}
 * @param systemctl the command that runs systemctl(1)
 */
record SystemdOsdUnits(Path etc, UserPrincipal user, List<String> systemctl)
    implements OsdServices {
  /** Exceeds the unit's TimeoutStartSec. */
  private static final long TIMEOUT_SECONDS = 300;

  /** Empty unless systemd is running and has the packaged unit. */
  static Optional<SystemdOsdUnits> ofThisMachine() throws IOException {
    if (!Files.isDirectory(Path.of("/run/systemd/system"))
        || Stream.of("/etc", "/usr/local/lib", "/usr/lib", "/lib")
            .noneMatch(base -> Files.exists(Path.of(base, "systemd/system/troupe@.service")))) {
      return Optional.empty();
    }
    if (ProcessUser.current().uid() != 0) {
      throw new CommandFailedException(
          "only root can add systemd units: use sudo, or --no-systemd");
    }
    try {
      UserPrincipal user =
          FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName("troupe");
      return Optional.of(new SystemdOsdUnits(Path.of("/etc"), user, List.of("systemctl")));
    } catch (UserPrincipalNotFoundException e) {
      throw new CommandFailedException(
          "troupe@.service needs the user troupe: create it, or use --no-systemd", e);
    }
  }

  static String unit(String name) {
    return "troupe@" + name + ".service";
  }

  /** The configuration file that the unit passes to every node. */
  Path settings() {
    return directory().resolve("troupe.conf");
  }

  @Override
  public Path directory() {
    return etc.resolve("troupe");
  }

  @Override
  public String suffix() {
    return ".node";
  }

  @Override
  public String render(Path data, String options) {
    return "DATA=\"" + data + "\"\nNODE=\"" + options + "\"\n";
  }

  @Override
  public void requireDisks(String name, Path data, Path index) throws IOException {
    Path dropIns = Files.createDirectories(etc.resolve("systemd/system/" + unit(name) + ".d"));
    String paths =
        Stream.of(data, data.toRealPath(), index)
            .distinct()
            .map(path -> NodeDefinitions.quote(path.toString()))
            .collect(Collectors.joining(" "));
    DurableFileWriter.write(dropIns, "disks.conf", "[Unit]\nRequiresMountsFor=" + paths + "\n");
    Files.setPosixFilePermissions(
        dropIns.resolve("disks.conf"), PosixFilePermissions.fromString("rw-r--r--"));
  }

  /** Enables the units, and waits until they have started. Running units are not restarted. */
  void start(List<String> names) throws IOException, InterruptedException {
    run(List.of("daemon-reload"));
    run(
        Stream.concat(
                Stream.of("enable", "--now", "--quiet"), names.stream().map(SystemdOsdUnits::unit))
            .toList());
  }

  private void run(List<String> arguments) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(Stream.concat(systemctl.stream(), arguments.stream()).toList())
            .redirectErrorStream(true)
            .start();
    try {
      boolean hasEnded = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (!hasEnded || process.exitValue() != 0) {
        throw new CommandFailedException(
            "the OSDs are set up, but systemctl %s failed; fix the cause and repeat this command: %s"
                .formatted(
                    arguments.getFirst(),
                    hasEnded
                        ? new String(process.getInputStream().readAllBytes(), UTF_8)
                        : "timeout"));
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
