package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests {@code .snapshots} in mounts, in the NIO provider and in the Java client, on one secured
 * cluster.
 */
@RequiresMount
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@RequiresTestPrerequisite({TestPrerequisite.ACL, TestPrerequisite.ATTR, TestPrerequisite.SQLITE})
final class DotSnapshotsTest {
  private static final String ALICE = "setpriv --reuid 1000 --regid 1000 --clear-groups ";

  private MultiTenantClusterFixture fixture;
  private Path mount;
  private Path adminKey;
  private Path teamKey;

  /** Takes the snapshot "before", and then changes most of what it contains. */
  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    fixture = new MultiTenantClusterFixture(dir);
    ClientCalls.get(fixture.operator.changeAudit("home", true));
    teamKey = fixture.key("team", "--volume home:/a --map-users 1000=2001");
    adminKey = fixture.cluster.createClient("admin");
    mount = fixture.mount(adminKey);
    run(
        """
        mkdir -p d/sub; echo old >d/f; echo gone >d/sub/g; ln -s f d/link; setfattr -n user.x -v old d/f
        truncate -s 8M d/sparse; printf data | dd of=d/sparse bs=1M seek=2 conv=notrunc status=none
        sqlite3 d/db 'create table t(x); insert into t values (1)'
        echo closed >a/closed; chmod 600 a/closed; echo shared >a/shared; chmod 600 a/shared
        setfacl -m u:1000:r,u:2001:r a/shared
        """);
    ClientCalls.get(fixture.home.createSnapshot("before"));
    run(
        """
        echo new >d/f; rm -r d/sub d/link; setfattr -n user.x -v new d/f; truncate -s 0 d/sparse
        sqlite3 d/db 'update t set x = 2'; mkdir later
        chmod 644 a/closed; setfacl -b a/shared; echo changed >a/shared; rm a/hello
        """);
  }

  @AfterAll
  void stop() {
    fixture.close();
  }

  private String run(String script) {
    return ShellRunner.run(mount, "set -e; export LC_ALL=C; " + script);
  }

  private static String failure(Path directory, String command) {
    ShellRunner.Outcome outcome = ShellRunner.attempt(directory, "export LC_ALL=C; " + command);
    assertThat(outcome.status()).as(command).isNotZero();
    return outcome.output();
  }

  private static String read(FileChannel file) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(100);
    file.read(text, 0);
    return StandardCharsets.UTF_8.decode(text.flip()).toString();
  }

  @Test
  void eachDirectoryShowsItsPastWithoutListingIt() {
    assertThat(run("ls -A d")).isEqualTo("db\nf\nsparse\n");
    assertThat(run("ls d/.snapshots/before")).isEqualTo("db\nf\nlink\nsparse\nsub\n");
    assertThat(run("cat d/.snapshots/before/link .snapshots/before/d/sub/g d/.snapshots/../f"))
        .isEqualTo("old\ngone\nnew\n");
    assertThat(run("getfattr --only-values -n user.x d/.snapshots/before/f")).isEqualTo("old");
    assertThat(run("ls d/.snapshots")).contains("before");
    assertThat(run("ls later/.snapshots")).doesNotContain("before");
    assertThat(run("stat -c %A d/.snapshots; df d/.snapshots/before >/dev/null"))
        .isEqualTo("dr-xr-xr-x\n");
    assertThat(run("getfattr --only-values -n user.troupe.info d/.snapshots/before/f"))
        .contains("snapshot   before", "4 bytes");
  }

  @Test
  void ordinaryProgramsGetFilesBack() {
    run("cp -a d/.snapshots/before restored; diff -r d/.snapshots/before restored");

    assertThat(
            run(
                "sqlite3 -readonly d/.snapshots/before/db 'select x from t'; flock d/.snapshots/before/f true"))
        .isEqualTo("1\n");
    assertThat(
            run(
                "stat -c '%s %b' d/.snapshots/before/sparse restored/sparse; tr -d '\\0' <restored/sparse"))
        .isEqualTo("8388608 8\n8388608 8\ndata");
  }

  @Test
  void nothingChangesASnapshot() {
    Path past = mount.resolve("d/.snapshots/before");

    for (String change :
        List.of(
            "echo x >>f",
            "echo x >new",
            "mkdir new",
            "rm f",
            "mv f g",
            "chmod 777 f",
            "touch f",
            "truncate -s 0 f",
            "setfattr -n user.y -v 1 f",
            "ln -s f new",
            "mkdir ../new",
            "rmdir ../before",
            "mv ../../f f",
            "rmdir ../../.snapshots")) {
      assertThat(failure(past, change)).as(change).contains("Read-only file system");
    }
    assertThat(failure(past, "ln f ../../linked")).contains("Invalid cross-device link");
    assertThat(failure(mount, "mkdir d/.snapshots")).contains("File exists");
    assertThatThrownBy(() -> ClientCalls.get(fixture.home.makeDirectory("/d/.snapshots")))
        .hasMessageContaining("EEXIST");
    assertThat(
            run(
                "a=$(stat -c %x d/.snapshots/before/f); cat d/.snapshots/before/f; test \"$a\" = \"$(stat -c %x d/.snapshots/before/f)\""))
        .isEqualTo("old\n");
  }

  @Test
  void anEntryOfAnEarlierReleaseHidesTheSnapshotsUntilItIsRenamed() throws IOException {
    ClientCalls.get(fixture.home.makeDirectory("/legacy"));
    FileId directory = fixture.file("/legacy");
    RequestAttemptContext attempt =
        new RequestAttemptContext(
            new OperationId(UUID.randomUUID(), 0, 1),
            false,
            0,
            0,
            Optional.empty(),
            0,
            false,
            Optional.empty(),
            List.of());
    try (RawProtocolClient older = new RawProtocolClient(fixture.cluster.head(), adminKey)) {
      older
          .<Attributes>request(
              directory,
              r ->
                  new VolumeCommand.Once(
                      attempt,
                      new VolumeCommand.MakeDirectory(
                          directory.inode(), Name.of(".snapshots"), 0755, Caller.ROOT, r)))
          .orThrow();
    }

    assertThat(run("cd legacy; echo own >.snapshots/f; ls -A; mv .snapshots kept; cat kept/f"))
        .isEqualTo(".snapshots\nown\n");
    assertThat(run("stat -c %A legacy/.snapshots")).isEqualTo("dr-xr-xr-x\n");
  }

  @Test
  void thePermissionsOfThatTimeApply() {
    assertThat(run(ALICE + "cat a/closed a/.snapshots/before/shared"))
        .isEqualTo("closed\nshared\n");
    assertThat(failure(mount, ALICE + "cat a/.snapshots/before/closed"))
        .contains("Permission denied");
    assertThat(failure(mount, ALICE + "ls a/private/.snapshots")).contains("Permission denied");
  }

  @Test
  void aDirectoryThatWasOutOfReachKeepsItsPastPrivate() {
    run(
        """
        mkdir -p moved/open; cd moved
        for parent in private group acl denied; do
          mkdir -p $parent/deep/project; echo notes >$parent/deep/project/notes
        done
        chmod 700 private acl; chgrp 77 group; chmod 750 group
        setfacl -m u:1000:x acl; setfacl -m u:1000:- denied
        """);
    ClientCalls.get(fixture.home.createSnapshot("unshared"));
    run(
        """
        cd moved; rm */deep/project/notes
        for parent in private group acl denied; do mv $parent/deep/project open/$parent; done
        """);
    String notes = "cat moved/open/%s/.snapshots/unshared/notes";

    for (String parent : List.of("private", "group", "denied")) {
      // Root's calls fill the kernel's caches first.
      String asRoot = "ls -l moved/open/" + parent + "/.snapshots; " + notes.formatted(parent);
      assertThat(failure(mount, asRoot + " && " + ALICE + notes.formatted(parent)))
          .contains("notes\n", "Permission denied");
    }
    assertThat(run(ALICE + notes.formatted("acl"))).isEqualTo("notes\n");
    assertThat(run("setpriv --reuid 1000 --regid 1000 --groups 77 " + notes.formatted("group")))
        .isEqualTo("notes\n");
  }

  @Test
  void dotDotLeadsOutOfASnapshotOnlyIntoAReachableDirectory() {
    run("mkdir -p closing/inner");
    ClientCalls.get(fixture.home.createSnapshot("open"));
    run("echo later >closing/inner/new");
    // Root's lookup makes the kernel move the working directory below inner/.snapshots.
    String leave =
        "top=$PWD; cd .snapshots/open/closing/inner; ls $top/closing/inner/.snapshots/open; "
            + ALICE
            + "cat ../../new";
    assertThat(run(leave)).isEqualTo("later\n");

    run("chmod 700 closing");

    assertThat(failure(mount, leave)).contains("Permission denied");
  }

  @Test
  void aDeletedProgramGrantsNoPrivilegesUntilItIsRestored() throws IOException {
    String capability = "0x0100000200200000000000000000000000000000";
    run(
        "mkdir tools; cd tools; cp /usr/bin/id id; chmod 6755 id; mknod -m 666 null c 1 3; setfattr -n security.capability -v "
            + capability
            + " id");
    ClientCalls.get(fixture.home.createSnapshot("unpatched"));
    run("rm tools/*");

    assertThat(run("cd tools/.snapshots/unpatched; stat -c %a id null; getfattr -m - id"))
        .isEqualTo("755\n0\n");
    assertThat(run(ALICE + "tools/.snapshots/unpatched/id -u")).isEqualTo("1000\n");
    assertThat(failure(mount, "getfattr -n security.capability tools/.snapshots/unpatched/id"))
        .contains("No such attribute");

    fixture.output("changed", "snapshot restore home unpatched /tools");
    assertThat(run("cd tools; stat -c %a id null; getfattr -e hex -n security.capability id"))
        .contains("6755\n666\n", capability);
  }

  @Test
  void aVolumeCanRenameOrHideTheDirectory() throws IOException {
    try {
      fixture.output("in .snap", "chvol home --snapshot-dir .snap");
      assertThat(run("cat d/.snap/before/f; mkdir -p snapper/.snapshots/1; ls -A snapper"))
          .isEqualTo("old\n.snapshots\n");

      fixture.output("hides", "chvol home --snapshot-dir off");
      assertThat(failure(mount, "ls d/.snap")).contains("No such file");
      assertThat(failure(mount, "ls a/.snapshots")).contains("No such file");
    } finally {
      fixture.output("in .snapshots", "chvol home --snapshot-dir .snapshots");
    }
    assertThat(run("cat d/.snapshots/before/f")).isEqualTo("old\n");
  }

  @Test
  void aNameAppearsAndDisappearsWithItsSnapshot() throws IOException {
    Path file = Files.writeString(mount.resolve("brief"), "first");
    Path past = mount.resolve(".snapshots/again/brief");
    assertThat(past).doesNotExist();
    ClientCalls.get(fixture.home.createSnapshot("again"));

    try (FileChannel unread = FileChannel.open(past)) {
      ClientCalls.get(fixture.home.removeSnapshot("again"));
      assertThat(past).doesNotExist();
      Files.writeString(file, "second");
      ClientCalls.get(fixture.home.createSnapshot("again"));

      assertThat(past).hasContent("second");
      assertThatThrownBy(() -> read(unread)).hasMessageContaining("Stale file handle");
    }
  }

  @Test
  void openFilesAndWorkingDirectoriesSurviveATakeover() throws IOException {
    Assumptions.assumeTrue(
        ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
            == 0,
        "needs Linux 6.9");
    try (FileChannel file = FileChannel.open(mount.resolve("d/.snapshots/before/sub/g"));
        FileLock lock = file.lock(0, 10, true)) {
      assertThat(
              run(
                  "cd d/.snapshots/before; kill -9 %d; cat f"
                      .formatted(MountProcessId.of(mount).pid())))
          .isEqualTo("old\n");
      assertThat(TroupeCommand.run("remount", mount.toString())).isZero();

      assertThat(read(file)).isEqualTo("gone\n");
      assertThat(lock.isValid()).isTrue();
    }
  }

  private FileSystem javaFiles(TroupeClient client, int uid) throws IOException {
    return FileSystems.newFileSystem(
        URI.create("troupe://" + fixture.cluster.head() + "/home"),
        Map.of("client", client, "uid", uid, "gid", uid));
  }

  @Test
  void javaFilesSeeTheSame() throws IOException {
    try (FileSystem fs = javaFiles(fixture.operator, 0)) {
      Path past = fs.getPath("/d/.snapshots/before");

      assertThat(Files.readString(Files.copy(past.resolve("link"), fs.getPath("/java-copy"))))
          .isEqualTo("old\n");
      assertThat(Files.readString(past.resolve("sub/../../../f"))).isEqualTo("new\n");
      assertThat(Files.isWritable(past.resolve("f"))).isFalse();
      assertThatThrownBy(() -> Files.writeString(past.resolve("f"), "x"))
          .hasMessageContaining("Read-only file system");
    }
    assertThat(ClientCalls.get(fixture.home.stat("/d/.snapshots/before/../..")))
        .isEqualTo(ClientCalls.get(fixture.home.stat("/d")));
  }

  /** The NIO provider checks no permissions, so each refusal comes from the cluster. */
  @Test
  void aRestrictedKeyReadsWhatItCouldReadThen() throws IOException {
    try (TroupeClient client = fixture.cluster.connect(teamKey);
        FileSystem fs = javaFiles(client, 1000)) {
      Path past = fs.getPath("/.snapshots/before");

      assertThat(Files.readString(past.resolve("hello")))
          .isEqualTo(MultiTenantClusterFixture.HELLO);
      assertThat(Files.readString(past.resolve("shared"))).isEqualTo("shared\n");
      assertThat(Files.readString(fs.getPath("/closed"))).isEqualTo("closed\n");
      for (Path denied :
          List.of(past.resolve("closed"), past.resolve("private/notes"), fs.getPath("/shared"))) {
        assertThatThrownBy(() -> Files.readString(denied))
            .as("%s", denied)
            .isInstanceOf(AccessDeniedException.class);
      }
      TroupeVolume volume = ClientCalls.get(client.openVolume("home"));
      assertThat(ClientCalls.get(volume.listAll("/.snapshots")))
          .extracting(e -> e.name().toString())
          .contains("before");
      assertThatThrownBy(() -> ClientCalls.get(volume.removeSnapshot("before")))
          .hasMessageContaining("needs an unrestricted key");
    }
    assertThat(fixture.output("snapshot=", "audit home")).containsPattern("team.*snapshot=1");
  }

  @Test
  void theReaderReturnsDataAndChanges() {
    long changed = ClientCalls.get(fixture.home.stat("/d/f")).inode();
    long unchanged = ClientCalls.get(fixture.home.stat("/secret")).inode();
    SnapshotInfo before = ClientCalls.get(fixture.home.listSnapshots()).getFirst();
    SnapshotReader old = fixture.home.snapshots().reader(before);
    SnapshotReader current =
        fixture.home.snapshots().reader(ClientCalls.get(fixture.home.createSnapshot("after")));

    List<SnapshotInode> files =
        Stream.of(changed, unchanged).map(inode -> old.inode(inode).orElseThrow()).toList();
    assertThat(old.readSmallFiles(files))
        .extracting(read -> new String(ClientCalls.get(read).orThrow(), StandardCharsets.UTF_8))
        .containsExactly("old\n", "not for the team");
    assertThat(current.inodes(before.number(), 0))
        .toIterable()
        .extracting(SnapshotInodeChange::inode)
        .contains(changed)
        .doesNotContain(unchanged);
    assertThat(
            old.objects(
                old.inode(ClientCalls.get(fixture.home.stat("/d/sparse")).inode()).orElseThrow(),
                0))
        .toIterable()
        .containsExactly(2L);
    assertThat(
            ClientCalls.get(fixture.home.snapshots().exclusiveBytes())
                .orThrow()
                .get(before.number()))
        .isPositive();
  }
}
