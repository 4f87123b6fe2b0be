package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code troupe up}, which runs all roles and a mount in one process. */
@RequiresMount
@StartsEarly
final class SingleNodeUpTest {
  @TempDir Path dir;
  private Path mount = Path.of("");

  @BeforeEach
  void makeMountPoint() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
  }

  @AfterEach
  void detach() {
    TroupeProcess.detach(mount);
  }

  private TroupeProcess up(String... more) throws IOException {
    List<String> args =
        List.of(
            "up",
            "--mount",
            mount.toString(),
            "--data",
            dir.resolve("data").toString(),
            "--port",
            "0");
    return TroupeProcess.start(
        "is mounted on", Stream.concat(args.stream(), Arrays.stream(more)).toList());
  }

  @Test
  void keepsATreeThroughACleanStop() throws IOException {
    Path tree = SampleFileTree.make(dir.resolve("tree"), 300, 7);

    try (TroupeProcess p = up(TroupeProcess.localNodes(dir))) {
      assertThat(dir.resolve("data/authority.pem")).as("closed without being told").exists();
      ShellRunner.run(dir, "cp -a tree mnt/tree && diff -r --no-dereference tree mnt/tree");
      assertThat(p.terminate()).isIn(0, 143);
    }
    assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(mount.toString());
    try (TroupeProcess p = up(TroupeProcess.localNodes(dir))) {
      SampleFileTree.assertSame(tree, mount.resolve("tree"));
      p.terminate();
    }
  }

  @Test
  void losesNothingToAKill() throws IOException {
    Path tree = SampleFileTree.make(dir.resolve("tree"), 200, 8);

    try (TroupeProcess p = up()) {
      ShellRunner.run(dir, "cp -a tree mnt/tree && mkdir mnt/last");
      for (int i = 0; i < 100; i++) { // the last of these do not reach the MRC
        Files.writeString(mount.resolve("last/" + i), i + "\n");
      }
      p.kill();
    }
    // The stale mount of the killed process must not be in the way.
    try (TroupeProcess p = up()) {
      SampleFileTree.assertSame(tree, mount.resolve("tree"));
      assertThat(ShellRunner.run(mount, "cat last/* | sort -n"))
          .isEqualTo(ShellRunner.run(dir, "seq 0 99"));
      ShellRunner.run(mount, "rm -r tree last && [ -z \"$(ls -A)\" ]");
      p.terminate();
    }
  }

  /** Reading a TiB of zeros would exceed the timeout. */
  @Test
  void copyOfASparseFileSkipsHoles() throws IOException {
    try (TroupeProcess p = up()) {
      String found =
          ShellRunner.run(
              mount,
              """
              truncate -s 1T big
              printf begin | dd of=big conv=notrunc status=none
              printf middle | dd of=big bs=1M seek=700000 conv=notrunc status=none
              sync big && cp --sparse=auto big copy && sync copy
              stat -c %s copy
              head -c 5 copy && echo
              dd if=copy bs=6 count=1 skip=734003200000 iflag=skip_bytes status=none && echo
              until [ $(du -k copy | cut -f1) -lt 100 ]; do sleep 0.2; done; echo small
              """);
      assertThat(found.lines()).containsExactly("1099511627776", "begin", "middle", "small");
      p.terminate();
    }
  }

  /** The process is killed before the first periodic sync. */
  @Test
  @LongTest
  void losesNothingToAKillWithIntervalDurability() throws IOException {
    Path tree = SampleFileTree.make(dir.resolve("tree"), 100, 9);

    try (TroupeProcess p =
        up("-Dtroupe.mrc.durability=interval", "-Dtroupe.mrc.sync-interval=1m")) {
      ShellRunner.run(
          dir,
          """
          mkdir mnt/gone && touch mnt/gone/a && sync mnt/gone/a mnt/gone && rm -r mnt/gone
          cp -a tree mnt/part && mv mnt/part mnt/tree && mkdir mnt/last
          """);
      p.kill();
    }
    try (TroupeProcess p = up()) {
      SampleFileTree.assertSame(tree, mount.resolve("tree"));
      ShellRunner.run(mount, "[ \"$(echo *)\" = 'last tree' ] && touch last/new");
      p.terminate();
    }
  }

  @Test
  @RequiresTestPrerequisite({TestPrerequisite.GIT, TestPrerequisite.SQLITE})
  void supportsGitAndSqlite() throws IOException {
    try (TroupeProcess p = up()) {
      ShellRunner.run(
          mount,
          """
          export HOME="$PWD" GIT_CONFIG_NOSYSTEM=1
          mkdir r && cd r && git init -q . && seq 10000 > numbers && git add . &&
          git -c user.name=t -c user.email=t@example.org commit -qm one &&
          cd .. && git clone -q r s && cd s && git fsck --strict && cmp numbers ../r/numbers
          """);
      String verdict =
          ShellRunner.run(
              mount,
              """
              sqlite3 t.db 'create table t(a)' &&
              for i in 1 2 3 4 5; do sqlite3 t.db "insert into t values($i)"; done
              sqlite3 t.db 'pragma integrity_check; select sum(a) from t;'
              """);
      assertThat(verdict).isEqualTo("ok\n15\n");
      p.terminate();
    }
  }

  @Test
  void openFileSurvivesUnlink() throws IOException {
    try (TroupeProcess p = up()) {
      ShellRunner.run(
          mount,
          "exec 3<>f; echo kept >&3; rm f; [ ! -e f ]; [ \"$(cat /proc/self/fd/3)\" = kept ]");
      p.terminate();
    }
  }
}
