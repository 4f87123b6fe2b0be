package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs smbd with the output of {@code troupe share smb}, beside a Linux program on a second mount.
 */
@RequiresMount
@LongTest
@Timeout(300)
@RequiresTestPrerequisite(TestPrerequisite.SAMBA)
final class SmbShareTest {
  private static final String SHARE = "our team";
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final DateTimeFormatter SNAPSHOT_NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd_HH-mm-ss");
  private static final DateTimeFormatter PREVIOUS_VERSION =
      DateTimeFormatter.ofPattern("'@GMT-'uuuu.MM.dd-HH.mm.ss");

  @TempDir Path dir;
  private int port;

  @Test
  void sharesFilesLocksAndSnapshotsWithAnotherMount() throws Exception {
    port = FreePortFinder.find();
    try (MultiMountFixture fixture = new MultiMountFixture(dir)) {
      Path linux = fixture.mount("home").resolve(SHARE);
      ShellRunner.run(dir, "chmod 711 .; install -d -o nobody 'm0/" + SHARE + "'");
      String section =
          troupe("shadow:format", "share", "smb", fixture.first().resolve(SHARE).toString());
      Process smbd = startSamba(section);
      try {
        TestConditionPoller.holds(
            "smbd listens", LIMIT, () -> !smb("ls").contains("CONNECTION_REFUSED"));
        changesAreVisibleOnBothSides(linux);
        locksHoldOnBothSides(linux);
        snapshotsArePreviousVersions(linux, fixture.address());
      } finally {
        smbd.destroy();
        smbd.waitFor(LIMIT);
      }
      doctorFindsUnsafeShares(section, fixture.mount("--consistency", "close-to-open", "home"));
    }
  }

  private void changesAreVisibleOnBothSides(Path linux) throws IOException {
    Files.writeString(dir.resolve("text"), "from Windows");
    assertThat(smb("mkdir docs; put text docs/Report.txt; put text docs/Report.txt:note"))
        .doesNotContain("NT_STATUS");
    assertThat(linux.resolve("docs/Report.txt")).hasContent("from Windows");

    Files.writeString(linux.resolve("docs/Report.txt"), "from Linux");
    assertThat(smb("get DOCS/report.TXT -")).contains("from Linux");
    assertThat(smb("get docs/Report.txt:note -")).contains("from Windows");
  }

  private void locksHoldOnBothSides(Path linux) throws IOException {
    ShellRunner.run(linux, "chmod 666 docs/Report.txt");
    try (FileChannel file =
        FileChannel.open(linux.resolve("docs/Report.txt"), StandardOpenOption.WRITE)) {
      try (Smb2OpenFile windows = new Smb2OpenFile(port, SHARE, "docs\\Report.txt")) {
        assertThat(windows.hasOplock()).isFalse();
        assertThat(windows.tryLock(0, 4)).isTrue();
        assertThat(file.tryLock(3, 1, false)).isNull();
        windows.unlock(0, 4);

        FileLock held = file.tryLock(3, 1, false);
        assertThat(windows.tryLock(0, 4)).isFalse();
        assertThat(smb("get docs/Report.txt -")).contains("NT_STATUS_FILE_LOCK_CONFLICT");
        assertThat(windows.tryLock(4, 4)).isTrue();
        held.release();
        assertThat(windows.tryLock(0, 4)).isTrue();
      }
      TestConditionPoller.holds(
          "a disconnected client's locks are released", LIMIT, () -> file.tryLock() != null);
    }
  }

  private void snapshotsArePreviousVersions(Path linux, String node) throws IOException {
    troupe("monday", "snapshot", "create", "home", "monday", "--node", node);
    // The output may also contain warnings.
    String name =
        troupe("_", "snapshot", "create", "home", "--node", node)
            .lines()
            .filter(line -> line.matches("[0-9_-]+"))
            .findFirst()
            .orElseThrow();
    String version = PREVIOUS_VERSION.format(SNAPSHOT_NAME.parse(name));
    Files.writeString(linux.resolve("docs/Report.txt"), "overwritten");

    assertThat(smb("allinfo docs/Report.txt")).contains(version);
    assertThat(smb("get " + version + "/docs/Report.txt -")).contains("from Linux");
    assertThat(smb("get " + version + "/docs/Report.txt:note -")).contains("from Windows");
    assertThat(smb("put text " + version + "/docs/Report.txt")).contains("NT_STATUS");
    assertThat(smb("get docs/.snapshots/monday/Report.txt -")).contains("from Linux");

    ShellRunner.run(linux, "rm docs/Report.txt");
    assertThat(smb("ls " + version + "/docs/*")).contains("Report.txt");
    assertThat(smb("get " + version + "/docs/Report.txt -")).contains("from Linux");
  }

  private void doctorFindsUnsafeShares(String section, Path closeToOpen) throws IOException {
    String strict = dir.resolve("m0").toString();
    Files.writeString(
        dir.resolve("doctor.conf"),
        section
            + section
                .replace("[" + SHARE, "[careless")
                .replace("oplocks = no", "oplocks = yes")
                .replace("posix locking = yes", "posix locking = no")
            + section.replace("[" + SHARE, "[stale").replace(strict, closeToOpen.toString())
            + section.replace("[" + SHARE, "[unmounted").replace(strict, dir.toString())
            + "[unrelated]\npath = /usr/share\nvfs objects = fruit streams_xattr\n");

    List<String> lines =
        troupe("SMB share unmounted", "doctor", "--smb-conf", dir.resolve("doctor.conf").toString())
            .lines()
            .filter(line -> line.contains("SMB share"))
            .toList();

    assertThat(lines)
        .satisfiesExactly(
            line -> assertThat(line).matches("ok +SMB share " + SHARE),
            line -> assertThat(line).matches("MISSING +SMB share careless: .*set oplocks = no"),
            line ->
                assertThat(line).matches("MISSING +SMB share careless: .*set posix locking = yes"),
            line -> assertThat(line).matches("MISSING +SMB share stale: .*--consistency strict"),
            line -> assertThat(line).matches("MISSING +SMB share unmounted: .*mount the volume.*"));
  }

  /** Runs a subcommand until it prints its last line, which has the given text. */
  private static String troupe(String lastLine, String... arguments) throws IOException {
    try (TroupeProcess command = TroupeProcess.start(lastLine, List.of(arguments))) {
      return command.output() + "\n";
    }
  }

  /**
   * Admits the user nobody, and guests for {@link Smb2OpenFile}. The server ends at the latest when
   * this JVM closes its standard input.
   */
  private Process startSamba(String section) throws IOException {
    Path state = Files.createDirectory(dir.resolve("samba"));
    Files.writeString(
        dir.resolve("smb.conf"),
        """
        [global]
            interfaces = 127.0.0.1
            bind interfaces only = yes
            smb ports = %2$d
            disable netbios = yes
            load printers = no
            guest ok = yes
            log file = %1$s/smbd.log
            private dir = %1$s
            lock directory = %1$s
            state directory = %1$s
            cache directory = %1$s
            pid directory = %1$s
            ncalrpc dir = %1$s/rpc
        """
                .formatted(state, port)
            + section);
    ShellRunner.run(dir, "printf 'secret\\nsecret\\n' | pdbedit -s smb.conf -a -t -u nobody");
    return new ProcessBuilder(
            "sh",
            "-c",
            "PATH=$PATH:/usr/sbin exec smbd --foreground -s \"$0\" -l \"$1\"",
            dir.resolve("smb.conf").toString(),
            state.toString())
        .redirectErrorStream(true)
        .redirectOutput(state.resolve("output").toFile())
        .start();
  }

  private String smb(String commands) {
    return ShellRunner.attempt(
            dir,
            "smbclient '//127.0.0.1/%s' -s smb.conf -p %d -U nobody%%secret -c '%s'"
                .formatted(SHARE, port, commands))
        .output();
  }
}
