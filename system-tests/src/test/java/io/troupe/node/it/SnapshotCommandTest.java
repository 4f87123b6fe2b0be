package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code troupe snapshot} against a mounted volume. Each test works in a directory of its own.
 */
@RequiresMount
@RequiresTestPrerequisite({TestPrerequisite.ACL, TestPrerequisite.ATTR})
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SnapshotCommandTest {
  /** Prints everything about a tree that a restore must bring back. */
  private static final String DESCRIBE =
      """
 find . -printf '%p %y %m %U:%G %n %s %T@ %l\\n' | sort
 find . -type f -size -100M -exec md5sum {} + | sort
 find . -type c -exec stat -c '%n %t:%T' {} +
 find . | sort | xargs -d '\\n' getfattr -h -d -m - -e hex
 """;

  private @Nullable MultiMountFixture volume;
  private Path mount = Path.of("");

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    volume = new MultiMountFixture(dir);
    mount = volume.first();
  }

  @AfterAll
  void stop() {
    Objects.requireNonNull(volume).close();
  }

  private ShellRunner.Outcome attempt(String subcommand, String... more)
      throws IOException, InterruptedException {
    return troupe("snapshot", subcommand, more);
  }

  private ShellRunner.Outcome troupe(String command, String subcommand, String... more)
      throws IOException, InterruptedException {
    List<String> args =
        new ArrayList<>(
            List.of(command, subcommand, "--node", Objects.requireNonNull(volume).address()));
    if (command.equals("snapshot")) {
      args.add("home");
    }
    args.addAll(List.of(more));
    Process process =
        InJvmCommand.canRun(args)
            ? InJvmCommand.start(args)
            : new ProcessBuilder(TroupeProcess.command(args)).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new ShellRunner.Outcome(process.waitFor(), output);
  }

  private List<String> snapshot(String subcommand, String... more)
      throws IOException, InterruptedException {
    ShellRunner.Outcome outcome = attempt(subcommand, more);
    assertThat(outcome.status()).as(outcome.output()).isZero();
    return outcome.output().lines().toList();
  }

  private void assertFails(String message, String subcommand, String... more)
      throws IOException, InterruptedException {
    ShellRunner.Outcome outcome = attempt(subcommand, more);
    assertThat(outcome.status()).as(outcome.output()).isNotZero();
    assertThat(outcome.output().lines())
        .singleElement()
        .asString()
        .startsWith("troupe: ")
        .contains(message);
  }

  private String shell(String directory, String script) throws IOException {
    return ShellRunner.run(Files.createDirectories(mount.resolve(directory)), "set -e\n" + script);
  }

  private List<? extends Config> listed() throws IOException, InterruptedException {
    return ConfigFactory.parseString(snapshot("list", "--json").getFirst())
        .getConfigList("snapshots");
  }

  @Test
  void createsListsAndRemoves() throws Exception {
    shell("sizes", "head -c 1M /dev/urandom >file");
    assertThat(snapshot("create", "holder")).containsExactly("holder");
    shell("sizes", "head -c 1M /dev/urandom | dd of=file conv=notrunc,fsync status=none");
    String unnamed = snapshot("create").getFirst();

    assertThat(snapshot("list"))
        .anyMatch(line -> line.matches("holder +20\\S+Z +manual +1.0 MiB"))
        .anyMatch(line -> line.startsWith(unnamed));
    assertFails("this name exists", "create", "holder");
    assertFails("cannot name a snapshot", "create", "a/b");
    assertFails("has no snapshot other", "remove", "holder", "other");
    assertThat(snapshot("remove", "holder", unnamed)).hasSize(2);
    assertThat(listed()).extracting(s -> s.getString("name")).doesNotContain("holder", unnamed);
  }

  @Test
  void diffListsTheChangedPaths() throws Exception {
    shell(
        "diff",
        "mkdir -p dir/sub; for f in dir/sub/kept gone edited forged linked read; do echo 1 >$f; done; ln linked dir/link; touch -d 2020-01-01 forged");
    snapshot("create", "a");
    shell(
        "diff",
        "mv dir moved; rm gone; echo 2 >>edited; echo 2 1<>forged; touch -d 2020-01-01 forged; chmod 600 linked; touch -a read; touch 'new\nline'");
    snapshot("create", "b");

    assertThat(snapshot("diff", "a", "b"))
        .containsExactly(
            "modified  /diff/edited",
            "modified  /diff/forged",
            "removed   /diff/gone",
            "modified  /diff/linked",
            "renamed   /diff/dir/ -> /diff/moved/",
            "modified  /diff/moved/link",
            "added     /diff/new\\x0aline");
    assertThat(snapshot("diff", "b", "a", "--json"))
        .map(ConfigFactory::parseString)
        .anyMatch(
            c -> c.getString("change").equals("added") && c.getString("path").equals("/diff/gone"));
  }

  @Test
  void restoresADeletedTree() throws Exception {
    shell(
        "deleted/tree",
        """
 mkdir -p sub/empty many; head -c 3000001 /dev/urandom >sub/data; ln sub/data link; ln -s sub/data symlink
 mkfifo fifo; mknod device c 1 3; touch empty; seq 300 | (cd many; split -l 1)
 truncate -s 1T sparse; echo middle | dd of=sparse bs=1M seek=500000 conv=notrunc status=none
 chown -h 12:34 sub/data symlink sub; chmod 4750 sub/data; setfattr -n user.a -v b sub/data sub
 setfacl -m u:7:rw empty; setfacl -d -m u:8:rwx sub; touch -h -d 2001-02-03 symlink sub
 """);
    String before = shell("deleted", DESCRIBE);
    snapshot("create", "whole");
    ShellRunner.run(mount, "rm -r deleted");

    assertThat(snapshot("restore", "whole", "/deleted/tree", "--dry-run"))
        .contains("create      /deleted/", "create      /deleted/tree/sub/data");
    assertThat(mount.resolve("deleted")).doesNotExist();
    assertThat(snapshot("restore", "whole", "/deleted/tree", "-q"))
        .containsExactly("changed 312 paths, copied 2.9 MiB");
    assertThat(shell("deleted", DESCRIBE)).isEqualTo(before);
    assertThat(
            shell("deleted", "dd if=tree/sparse bs=1M skip=500000 count=1 status=none | head -n 1"))
        .isEqualTo("middle\n");
    assertThat(snapshot("restore", "whole", "deleted"))
        .containsExactly("changed 0 paths, copied 0 B");
  }

  @Test
  void restoresOnlyWhatDiffers() throws Exception {
    shell(
        "edited",
        "for f in same mode content now-dir foreign; do echo $f >$f; done; mkdir now-file; head -c 1M /dev/urandom >linked; truncate -s 9M linked; ln linked ../outside; ln same twin");
    String before = shell("edited", DESCRIBE);
    snapshot("create", "original");
    shell(
        "edited",
        """
 chmod 600 mode; setfattr -n user.new -v 1 mode; echo CONTENT 1<>content; rm twin; rm now-dir; mkdir now-dir; touch now-dir/new; rmdir now-file; touch now-file new
 for at in 3 1500; do echo x | dd of=linked bs=4k seek=$at conv=notrunc status=none; done; echo more >>linked
 echo unrelated >../unrelated; ln -f ../unrelated foreign
 """);

    try (InputStream openedBefore = Files.newInputStream(mount.resolve("edited/content"))) {
      ShellRunner.Outcome first = attempt("restore", "original", "/edited");
      assertThat(first.status()).isEqualTo(1);
      assertThat(first.output().lines().limit(9))
          .containsExactlyInAnyOrder(
              "attributes  /edited/",
              "attributes  /edited/mode",
              "replace     /edited/content",
              "overwrite   /edited/linked",
              "create      /edited/twin",
              "skip        /edited/now-dir",
              "replace     /edited/now-file/",
              "replace     /edited/foreign",
              "changed 7 paths, copied 4.0 KiB");
      assertThat(openedBefore).hasContent("CONTENT\n");
    }
    assertThat(mount.resolve("edited/new")).exists();
    assertThat(mount.resolve("unrelated")).hasContent("unrelated\n");
    assertThat(snapshot("restore", "original", "/edited", "--delete"))
        .contains("delete      /edited/new", "delete      /edited/now-dir/new");
    assertThat(shell("edited", DESCRIBE)).isEqualTo(before);
    assertThat(Files.isSameFile(mount.resolve("outside"), mount.resolve("edited/linked"))).isTrue();
    assertFails("has no /edited/new", "restore", "original", "/edited/new");
  }

  private void limit(String directory, String bytes) throws Exception {
    ShellRunner.Outcome outcome = troupe("quota", "set", "home:" + directory, "--bytes", bytes);
    assertThat(outcome.status()).as(outcome.output()).isZero();
  }

  @Test
  void restoresADirectoryWithItsQuota() throws Exception {
    shell(
        "kept",
        "mkdir -p renamed/sub deleted plain; echo old >renamed/sub/f; echo old >deleted/f; echo old >plain/f");
    limit("/kept/renamed", "1MiB");
    limit("/kept/deleted", "1MiB");
    String before = shell("kept", DESCRIBE);
    String inodes = shell("kept", "stat -c %i renamed renamed/sub/f plain/f");
    snapshot("create", "limited");
    shell(
        "kept",
        "mv renamed ../elsewhere; echo later >../elsewhere/new; rm -r deleted; mkdir a; mv plain a/b");

    List<String> plan = snapshot("restore", "limited", "/kept", "--delete", "--dry-run");
    List<String> done = snapshot("restore", "limited", "/kept", "--delete");

    assertThat(done)
        .contains(
            "move        /elsewhere/ -> /kept/renamed/",
            "move        /kept/a/b/ -> /kept/plain/",
            "delete      /kept/renamed/new",
            "quota       /kept/deleted/")
        .anyMatch(line -> line.contains("/kept/deleted is a new directory, so access keys"));
    assertThat(plan.stream().filter(line -> line.contains("  /")))
        .containsExactlyInAnyOrderElementsOf(
            done.stream().filter(line -> line.contains("  /")).toList());
    assertThat(shell("kept", DESCRIBE)).isEqualTo(before);
    assertThat(shell("kept", "stat -c %i renamed renamed/sub/f plain/f")).isEqualTo(inodes);
    assertThat(shell("kept", "cat ../.snapshots/before-restore-*/elsewhere/new"))
        .isEqualTo("later\n");
    assertThat(ShellRunner.attempt(mount, "LC_ALL=C fallocate -l 2M kept/deleted/large").output())
        .contains("Disk quota exceeded");
  }

  @Test
  void restoresNearAQuota() throws Exception {
    shell("tight", "mkdir a z; head -c 6M /dev/urandom >a/image; head -c 3M /dev/urandom >a/gone");
    limit("/tight", "10MiB");
    String before = shell("tight", DESCRIBE);
    snapshot("create", "fitting");
    shell(
        "tight",
        "echo changed 1<>a/image; rm a/gone; mkdir z/new; head -c 3M /dev/urandom >z/new/junk");

    assertThat(snapshot("restore", "fitting", "/tight", "--delete"))
        .containsSubsequence("delete      /tight/z/new/junk", "overwrite   /tight/a/image");
    assertThat(shell("tight", DESCRIBE)).isEqualTo(before);
  }

  @Test
  void aScheduleKeepsItsNewestSnapshotsAndAllOthers() throws Exception {
    snapshot("create", "by-hand");
    assertFails("has no schedule yet", "schedule", "--every", "1s");
    assertFails("at most 999", "schedule", "--every", "1s", "--keep", "2000");

    snapshot("schedule", "--every", "1s", "--keep", "2");
    assertThat(snapshot("schedule")).containsExactly("schedule: every 1s, keep 2");
    Set<String> seen = new HashSet<>();
    TestConditionPoller.holds(
        "the schedule has removed a snapshot",
        Duration.ofSeconds(60),
        () -> {
          List<String> scheduled =
              listed().stream()
                  .filter(s -> s.getString("origin").equals("schedule"))
                  .map(s -> s.getString("name"))
                  .toList();
          seen.addAll(scheduled);
          return seen.size() > 2 && scheduled.size() == 2;
        });

    assertThat(snapshot("schedule", "--every", "1d", "--keep", "60m"))
        .anyMatch(line -> line.contains("the last 60 months"))
        .anyMatch(line -> line.contains("unless you change --keep"));
    assertThat(snapshot("schedule", "--off")).containsExactly("schedule: off");
    assertThat(listed()).extracting(s -> s.getString("name")).contains("by-hand");
  }
}
