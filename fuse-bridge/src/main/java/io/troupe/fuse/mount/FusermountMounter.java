package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountHelperRunner;
import io.troupe.fuse.transport.FuseDeviceChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Mounts for unprivileged users with {@code fusermount3}, which passes the connection's descriptor
 * back over the socket that {@code _FUSE_COMMFD} names.
 */
final class FusermountMounter implements Mounter {
  private static final String PROGRAM = "fusermount3";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Override
  public FuseDeviceChannel mount(Path directory, MountOptions options) throws IOException {
    String list =
        "fsname="
            // Comma and backslash would end the option.
            + options.source().replace("\\", "\\\\").replace(",", "\\,")
            + ",subtype=troupe,default_permissions"
            + options.restrictions().stream()
                .map(r -> "," + r.option())
                .collect(Collectors.joining())
            + (options.allowOther().orElse(false) ? ",allow_other" : "");
    MountHelperRunner.Outcome outcome;
    try {
      outcome =
          MountHelperRunner.run(
              List.of(PROGRAM, "-o", list, "--", directory.toString()),
              List.of(
                  "_FUSE_COMMFD=" + MountHelperRunner.SOCKET,
                  "PATH=" + System.getenv().getOrDefault("PATH", "/usr/bin:/bin"),
                  "LC_ALL=C"),
              TIMEOUT);
    } catch (IOException e) {
      throw new MountException(
          "cannot mount on "
              + directory
              + ": "
              + e.getMessage()
              + "; non-root users need "
              + PROGRAM
              + " (package fuse3)",
          e);
    }
    if (outcome.descriptor() < 0) {
      throw new MountException(
          "cannot mount "
              + options.source()
              + " on "
              + directory
              + ": "
              + (outcome.errors().isEmpty()
                  ? PROGRAM + " exited with code " + outcome.exitCode()
                  : outcome.errors()));
    }
    return FuseDeviceChannel.of(outcome.descriptor());
  }

  @Override
  public void unmount(Path directory, boolean detach) throws IOException {
    Process p =
        new ProcessBuilder(PROGRAM, detach ? "-uz" : "-u", "--", directory.toString())
            .redirectErrorStream(true)
            .start();
    try {
      if (!p.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        p.destroyForcibly();
        throw new IOException(PROGRAM + " -u " + directory + " took longer than " + TIMEOUT);
      }
    } catch (InterruptedException e) {
      p.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while " + directory + " was being unmounted", e);
    }
    String text = new String(p.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (p.exitValue() == 0) {
      return;
    }
    String lower = text.toLowerCase(Locale.ROOT);
    if (lower.contains("busy")) {
      throw new BusyException(directory);
    }
    if (!lower.contains("not mounted")
        && !lower.contains("not found in")
        && !lower.contains("invalid argument")) {
      throw new IOException("cannot unmount " + directory + ": " + text);
    }
  }
}
