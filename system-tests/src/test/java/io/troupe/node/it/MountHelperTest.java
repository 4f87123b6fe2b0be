package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how {@code bin/mount.troupe} translates the arguments of mount(8), using a stub launcher
 * that records them.
 */
final class MountHelperTest {
  private static final String SOURCE = "10.0.0.1:2551/home";

  @TempDir Path dir;

  @BeforeEach
  void install() throws IOException {
    Files.createDirectory(dir.resolve("bin"));
    Files.copy(
        Path.of("..", "bin", "mount.troupe").toAbsolutePath(), dir.resolve("bin/mount.troupe"));
    ShellRunner.run(dir, "chmod +x bin/mount.troupe && : >conf");
  }

  private void launcher(String prints) throws IOException {
    Files.writeString(
        dir.resolve("bin/troupe"),
        """
        #!/bin/sh
        printf '%s\\n' "$@" >"${0%/*}/../arguments"
        PRINTS
        """
            .replace("PRINTS", prints));
    ShellRunner.run(dir, "chmod +x bin/troupe");
  }

  private ShellRunner.Outcome mount(String options) {
    return ShellRunner.attempt(
        dir, "bin/mount.troupe " + SOURCE + " '/mnt/a b' -o config=$PWD/conf," + options);
  }

  private String arguments() throws IOException {
    return Files.readString(dir.resolve("arguments"));
  }

  @Test
  void startsABackgroundMountAndPrintsNothing() throws IOException {
    launcher("echo 'troupe: /mnt/a b is not empty' >&2; echo 'Volume home is mounted'");

    assertThat(mount("rw")).isEqualTo(new ShellRunner.Outcome(0, ""));
    assertThat(arguments())
        .startsWith("mount\nhome\n/mnt/a b\n--node\n10.0.0.1:2551\n")
        .endsWith("--background\n");
  }

  @Test
  void staysInTheProcessGroupOfTheAutomounter() throws IOException {
    String processGroup = "cut -d' ' -f5 /proc/self/stat";
    launcher(processGroup + " >'" + dir.resolve("group") + "'");

    mount("rw");

    assertThat(Files.readString(dir.resolve("group")))
        .isEqualTo(ShellRunner.run(dir, processGroup));
  }

  @Test
  void reportsFailureInOneLine() throws IOException {
    launcher(
        """
        echo '2026-12-20T00:00:00 WARN something'
        echo 'troupe: no node answers at 10.0.0.1:2551' >&2
        exit 1
        """);

    assertThat(mount("rw"))
        .isEqualTo(new ShellRunner.Outcome(32, "mount.troupe: no node answers at 10.0.0.1:2551\n"));
  }

  @Test
  void translatesKernelMountOptions() throws IOException {
    launcher("exit 1");

    mount("rw,noexec,nosuid,nodev,ro,noatime,exec");

    assertThat(arguments())
        .contains("-Dtroupe.fuse.source=\"" + SOURCE + "\"\n")
        .containsSubsequence("read-only=false\n", "read-only=true\n")
        .contains("-Dtroupe.fuse.nosuid=true\n", "-Dtroupe.fuse.nodev=true\n")
        .containsSubsequence("-Dtroupe.fuse.noexec=true\n", "-Dtroupe.fuse.noexec=false\n")
        .contains("-Dtroupe.fuse.noatime=true\n");
  }

  @Test
  void translatesTroupeOptions() throws IOException {
    launcher("exit 1");

    mount("consistency=relaxed,allow_other,troupe.fuse.threads=3");

    assertThat(arguments())
        .contains("--consistency\nrelaxed\n", "-Dtroupe.fuse.allow-other=true\n")
        .contains("-Dtroupe.fuse.threads=3\n", "--config\n" + dir.resolve("conf") + "\n");
  }

  @Test
  void ignoresFstabOptionsForOtherTools() throws IOException {
    launcher("exit 1");
    mount("rw");
    String plain = arguments();

    mount(
        "rw,noauto,user=joe,_netdev,nofail,x-systemd.automount,x-systemd.mount-timeout=5,defaults");

    assertThat(arguments()).isEqualTo(plain);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "bind", "retry=3"})
  void rejectsUnknownOptions(String option) {
    assertThat(mount(option))
        .isEqualTo(
            new ShellRunner.Outcome(1, "mount.troupe: does not know the option " + option + "\n"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/home", "a:2551/home/", "a:2600,b/home//", "[::1]/home"})
  void acceptsAMissingPortAndTrailingSlashes(String source) throws IOException {
    launcher("exit 0");

    ShellRunner.run(dir, "bin/mount.troupe '" + source + "' /mnt");

    String nodes = source.substring(0, source.indexOf('/'));
    assertThat(arguments())
        .startsWith("mount\nhome\n/mnt\n--node\n" + nodes + "\n")
        .contains("-Dtroupe.fuse.source=\"" + source + "\"\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"home", "/home", "10.0.0.1:2551", "10.0.0.1:2551/", "a:1/b/c"})
  void needsANodeAndAVolume(String source) {
    assertThat(ShellRunner.attempt(dir, "bin/mount.troupe " + source + " /mnt"))
        .isEqualTo(
            new ShellRunner.Outcome(1, "mount.troupe: " + source + " is not HOST[:PORT]/VOLUME\n"));
  }

  /** mount(8) passes the options that the mount table shows for a mount of type fuseblk. */
  @Test
  void aRemountIgnoresTheKernelsOptions() {
    ShellRunner.run(dir, "printf '#!/bin/sh\\necho \"$*\"\\n' >bin/mount && chmod +x bin/mount");

    assertThat(
            ShellRunner.run(
                dir,
                "PATH=$PWD/bin:$PATH bin/mount.troupe "
                    + SOURCE
                    + " /mnt -o remount,ro,user_id=0,default_permissions,blksize=4096"))
        .isEqualTo("-i -o remount,ro /mnt\n");
  }
}
