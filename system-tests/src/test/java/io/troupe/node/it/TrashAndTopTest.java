package io.troupe.node.it;

import static io.troupe.node.it.MultiTenantClusterFixture.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code troupe trash}, {@code du} and {@code top} on a secured cluster with two mounts. */
@RequiresTestPrerequisite({
  TestPrerequisite.ROOT,
  TestPrerequisite.FUSE_DEVICE,
  TestPrerequisite.ACL,
  TestPrerequisite.ATTR
})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TrashAndTopTest {
  private static final String DESCRIBE =
      "find . -printf '%p %i %y %m %U %n %T@ %l\\n' | sort; getfacl -R . | sort; getfattr -Rd . | sort; find . -type f | sort | xargs md5sum";

  private MultiTenantClusterFixture fixture;
  private Path key;
  private Path mount;
  private Path second;

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    fixture = new MultiTenantClusterFixture(dir);
    fixture.output("keeps removed files for 1d", "chvol home --trash 1d");
    key = fixture.key("first", "");
    mount = fixture.mount(key);
    second = fixture.mount(fixture.key("second", ""));
  }

  @AfterAll
  void stop() {
    fixture.close();
  }

  private String troupe(String commandLine) throws IOException {
    return fixture.output("", commandLine);
  }

  private String sh(String commandLine) {
    return ShellRunner.run(mount, commandLine);
  }

  @Test
  void undoesRmRfWithModesTimesAclsAndHardLinks() throws IOException {
    sh(
        """
        mkdir tree; cd tree
        for d in 1 2 3 4 5 6; do mkdir -p $d/sub; for f in $(seq 20); do echo $d$f > $d/sub/$f; done; done
        head -c 3000000 /dev/urandom > big; ln big 1/link; ln 2/sub/1 3/link; ln -s big symlink; mkfifo fifo
        chmod 2750 4; chown 2002 4/sub; setfacl -m u:2003:rw big; setfacl -d -m u:2003:rx 5; setfattr -n user.a -v b big
        touch -d 2001-02-03 big 6/sub 6 .
        """);
    String before = ShellRunner.run(second.resolve("tree"), DESCRIBE);
    Process inside =
        new ProcessBuilder("cat").directory(mount.resolve("tree/1/sub").toFile()).start();
    try {
      sh("rm -rf tree");
      assertThat(troupe("trash list " + mount.resolve("tree"))).contains("/tree/6/sub/20");
      TestConditionPoller.holds(
          "status shows the trash", LIMIT, () -> troupe("status").contains("the trash holds"));

      assertThat(troupe("trash restore " + mount.resolve("tree") + " --key " + key))
          .startsWith("restored 125 files and 13 directories");

      assertThat(ShellRunner.run(mount.resolve("tree"), DESCRIBE)).isEqualTo(before);
      assertThat(ShellRunner.run(second.resolve("tree"), DESCRIBE)).isEqualTo(before);
    } finally {
      inside.destroyForcibly();
    }
  }

  @Test
  void aLaterSaveNeitherHidesARemovalNorIsOverwritten() throws IOException {
    sh(
        "mkdir -p saved/src; cd saved; echo code > src/f; echo old > notes; rm -r src; echo new > tmp; mv tmp notes");

    assertThat(troupe("trash restore home:/saved"))
        .contains("home:/saved/notes: the name is in use");
    troupe("trash restore home:/saved/notes --as notes.old");

    assertThat(sh("cd saved; cat src/f notes notes.old")).isEqualTo("code\nnew\nold\n");
  }

  @Test
  void restoresTheNewestVersionOfAPathWithItsAncestors() throws IOException {
    sh(
        "for v in 1 2 3; do mkdir -p twice/b; echo $v > twice/b/f; touch twice/b/g; rm -r twice; done");

    assertThat(troupe("trash restore home:/twice/b/f --since 1h"))
        .startsWith("restored 1 file and 2 directories");

    assertThat(sh("ls twice/b; cat twice/b/f")).isEqualTo("f\n3\n");
  }

  @Test
  void aFileThatIsRestoredWhileOpenKeepsItsLaterWrites() throws IOException {
    sh("mkdir open; for f in $(seq 50); do touch open/$f; done");
    Path log = mount.resolve("open/log");

    try (FileOutputStream out = new FileOutputStream(log.toFile())) {
      out.write('a');
      Files.delete(log);
      troupe("trash restore home:/open/log");
      out.write('b');
    }

    assertThat(second.resolve("open/log")).hasContent("ab");
  }

  @Test
  void onlyEmptyCoversTheWorkingFilesOfS3Uploads() throws IOException {
    sh(
        """
        mkdir -p bucket/.troupe-uploads-0/done bucket/.troupe-uploads-1/open; cd bucket
        touch .troupe-uploads.bak .troupe-uploads-0/done/part.1 .troupe-uploads-1/open/part.1
        rm -r .troupe-uploads.bak .troupe-uploads-0 .troupe-uploads-1/open/part.1
        """);

    assertThat(troupe("trash list home:/bucket"))
        .contains(".troupe-uploads.bak")
        .doesNotContain("uploads-");
    assertThat(troupe("trash list home:/bucket/.troupe-uploads-0")).contains("done/part.1");
    assertThat(troupe("trash restore home:/bucket"))
        .startsWith("restored 1 file and 0 directories");
    assertThat(troupe("trash empty home:/bucket")).startsWith("purged 4 names");
  }

  @Test
  void emptiesOnlyBelowThePath() throws IOException {
    sh("mkdir -p keep drop; echo 1 > keep/f; ln keep/f drop/f; echo 2 > drop/g; rm -r drop keep");

    assertThat(troupe("trash empty home:/drop")).startsWith("purged 3 names");

    assertThat(troupe("trash restore home:/drop")).contains("the trash has nothing of yours");
    troupe("trash restore home:/keep");
    assertThat(sh("cat keep/f")).isEqualTo("1\n");

    sh("cd keep; ln f g; rm f g");
    assertThat(troupe("trash empty home:/keep/f")).contains("a hard link beside it");
    troupe("trash restore home:/keep/g");
    assertThat(sh("cat keep/g")).isEqualTo("1\n");
  }

  @Test
  void aRestrictedKeySeesOnlyWhatItCouldRead() throws IOException {
    sh(
        """
        mkdir -m 700 closed; echo x > closed/payroll; rm closed/payroll; chmod 777 closed
        touch closed/own; chown 2001 closed/own; rm closed/own
        mkdir share; echo x > share/earlier; rm share/earlier
        """);
    Path user = fixture.key("user", "--map-users 2001 --map-groups 2001");
    Path subtree = fixture.key("subtree", "--volume home:/share");
    sh("echo x > share/later; rm share/later");

    assertThat(troupe("trash list home:/closed --key " + user))
        .contains("closed/own")
        .doesNotContain("payroll");
    assertThat(troupe("trash list home:/ --key " + subtree))
        .contains("later")
        .doesNotContain("earlier");
    troupe("trash restore home:/closed --key " + user);
    troupe("trash restore home:/ --key " + subtree);

    assertRefused(user, "/closed");
    assertRefused(subtree, "/share");
    assertThat(sh("ls closed; ls share")).isEqualTo("own\nlater\n");
  }

  /**
   * Sends the requests for the remaining entry of a directory, which the command would not send.
   */
  private void assertRefused(Path restricted, String path) throws IOException {
    long directory = fixture.file(path).inode();
    VolumeId volume = fixture.home.id();
    TrashEntry entry =
        fixture
            .operator
            .admin()
            .volume(volume, LIMIT)
            .listTrash(directory, Long.MAX_VALUE)
            .toCompletableFuture()
            .join()
            .orThrow()
            .entries()
            .getFirst();
    try (TroupeClient client = fixture.cluster.connect(restricted)) {
      VolumeAdmin requests = client.admin().volume(volume, LIMIT);
      for (var reply :
          List.of(
              requests.restore(directory, entry, entry.name()), requests.purge(directory, entry))) {
        assertThat(reply.toCompletableFuture().join())
            .isInstanceOfSatisfying(
                Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EACCES));
      }
    }
  }

  @Test
  void duCountsHardLinksOnceAndNoHoles() throws IOException {
    sh(
        """
        mkdir -p du/a/b du/c; cd du; head -c 1048576 /dev/urandom > a/b/f; ln a/b/f a/link
        for f in $(seq 1100); do printf 12345 > c/$f; done
        head -c 4096 /dev/urandom > sparse; truncate -s 1T sparse; sync sparse
        """);

    List<? extends Config> rows =
        ConfigFactory.parseString("rows:" + troupe("du --json home:/du")).getConfigList("rows");

    assertThat(rows)
        .extracting(
            r -> r.getString("path"),
            r -> r.getLong("sizeBytes"),
            r -> r.getLong("diskBytes"),
            r -> r.getInt("files"),
            r -> r.getInt("directories"))
        .containsExactly(
            tuple("home:/du", (1L << 40) + 1_054_076, 1_054_076L + 4_096, 1_102, 4),
            tuple("home:/du/a", 1_048_576L, 1_048_576L, 1, 2),
            tuple("home:/du/c", 5_500L, 5_500L, 1_100, 1));
  }

  @Test
  void topNamesTheBusierMountAndItsProcess() throws IOException {
    Process busy =
        new ProcessBuilder("sh", "-c", "while :; do echo data > busy; done")
            .directory(second.toFile())
            .start();
    try {
      TestConditionPoller.holds(
          "top names the second mount",
          LIMIT,
          () -> {
            sh("cat secret");
            return ConfigFactory.parseString(troupe("top --once --json --by client"))
                .getConfigList("clients")
                .stream()
                .limit(1)
                .anyMatch(client -> client.getString("label").contains(second.toString()));
          });

      Config first =
          ConfigFactory.parseString(troupe("top --once --json " + second))
              .getConfigList("processes")
              .getFirst();
      assertThat(first.getLong("pid")).isEqualTo(busy.pid());
      assertThat(first.getString("command")).isEqualTo("sh");
    } finally {
      busy.destroyForcibly().onExit().join();
    }
  }
}
