package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.SeaweedFsServer;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backs up a volume, and gets it back through a mount of the backups and through a restore into
 * another cluster.
 */
@RequiresMount
@RequiresTestPrerequisite({TestPrerequisite.ACL, TestPrerequisite.ATTR})
@LongTest
final class BackupTest {
  private static final String FILL =
"""
set -e
mkdir -p project/deep/er shared old/gone many
for i in $(seq 300); do echo $i > many/$i; done
head -c 5000000 /dev/urandom > large
head -c 3000000 /dev/urandom > shrinks
echo text > project/text && ln project/text project/deep/hard && ln -s ../text project/deep/link
echo x > old/gone/file && : > empty && echo odd > "$(printf 'caf\\351')"
truncate -s 1G sparse && echo middle | dd of=sparse bs=1 seek=700000000 conv=notrunc status=none
mkfifo fifo && mknod device c 1 3
echo before > shared/without-acl && setfacl -m d:u:1234:rwx,u:1234:rx shared && echo after > shared/with-acl
setfattr -n user.colour -v red project/text && setfattr -n user.top -v 1 .
chown 1234:5678 large project && chown -h 7:8 project/deep/link && chmod 4751 large && chmod 2550 project
touch -d '2001-02-03 04:05:06.789' large project/deep
""";
  private static final String CHANGE =
"""
set -e
echo changed | dd of=large bs=1 seek=2500000 conv=notrunc status=none
truncate -s 1500000 shrinks && echo more >> many/7 && rm -r old many/8 && mv many/9 shared/moved
setfattr -n user.colour -v blue project/text && echo new > project/deep/er/new
""";
  private static final String DESCRIBE =
"""
export LC_ALL=C
find . \\( -type d -printf '%p %m %U %G %T@\\n' \\) -o -printf '%p %y %m %U %G %n %s %T@ %l\\n' | sort | cat -v
find . -type f ! -name sparse -print0 | sort -z | xargs -0 md5sum | cat -v
find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex | cat -v
stat -c '%t:%T' device && dd if=sparse bs=1 skip=699999998 count=12 status=none | od -c
""";

  /** Opening the FIFO for writing returns when the command opens it as a pack. */
  private static final String KILL_AT_LARGEST_PACK =
"""
pack=$(ls -S dest/packs/*/* | head -1) && mv $pack saved-pack && mkfifo $pack
COMMAND >killed.log 2>&1 &
exec 3>$pack; kill -9 $!; wait; mv saved-pack $pack
""";

  @TempDir Path dir;

  private final List<String> environment = new ArrayList<>();

  private String commandLine(String arguments) {
    List<String> words = new ArrayList<>(List.of("env"));
    words.addAll(environment);
    words.addAll(TroupeProcess.command(List.of(arguments.split(" ", -1))));
    return words.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
  }

  private ShellRunner.Outcome attempt(String arguments) {
    return ShellRunner.attempt(dir, commandLine(arguments));
  }

  private String troupe(String arguments) {
    ShellRunner.Outcome outcome = attempt(arguments);
    assertThat(outcome.status()).as(outcome.output()).isZero();
    return outcome.output();
  }

  @Test
  void everythingComesBackInAnotherCluster() throws IOException {
    String destination =
        dir.resolve("dest")
            + " --password-file "
            + Files.writeString(dir.resolve("password"), "secret\n");
    String first;
    String second;
    try (MultiMountFixture source =
        new MultiMountFixture(Files.createDirectory(dir.resolve("source")))) {
      String node = " --node " + source.address();
      troupe("mkvol data --partitions 2" + node);
      Path mount = source.mount("data");
      ShellRunner.run(mount, FILL);
      troupe("quota set data:/project --bytes 1GiB" + node);
      first = ShellRunner.run(mount, DESCRIBE);
      assertThat(troupe("backup create data " + destination + node))
          .contains("Z-1 of volume data is complete");
      ShellRunner.run(mount, CHANGE);
      second = ShellRunner.run(mount, DESCRIBE);
      assertThat(troupe("backup create data " + destination + " --share 2/2" + node))
          .contains("the backup still needs 1/2");
      assertThat(troupe("backup create data " + destination + " --share 1/2" + node))
          .contains("Z-2 of volume data is complete", "changed file");
    }

    Path backups = Files.createDirectory(dir.resolve("backups"));
    try (var _ =
        TroupeProcess.start(
            "Stop with",
            List.of(("mount --backup " + destination + " " + backups).split(" ", -1)))) {
      try {
        assertThat(ShellRunner.run(backups, "cd *Z-1 && " + DESCRIBE)).isEqualTo(first);
        assertThat(ShellRunner.run(backups, "cd latest && " + DESCRIBE)).isEqualTo(second);
        assertThat(ShellRunner.attempt(backups, "touch latest/x").output()).contains("Read-only");
      } finally {
        TroupeProcess.detach(backups);
      }
    }
    assertThat(troupe("backup prune " + destination + " --keep 1"))
        .contains("Z-1", "1 backup kept");
    assertThat(troupe("backup verify " + destination)).contains("1 backup intact");

    try (MultiMountFixture target =
        new MultiMountFixture(Files.createDirectory(dir.resolve("target")))) {
      String node = " --node " + target.address();
      String restore = "backup restore " + destination + " copy" + node;
      ShellRunner.run(dir, KILL_AT_LARGEST_PACK.replace("COMMAND", commandLine(restore)));
      assertThat(attempt(restore + " --replicas 1").output()).contains("with other settings");
      assertThat(troupe(restore)).contains("continuing the restore", "Z-2 to volume copy");
      Path mount = target.mount("copy");
      assertThat(ShellRunner.run(mount, DESCRIBE)).isEqualTo(second);
      assertThat(ShellRunner.run(mount, "test project/text -ef project/deep/hard && du -k sparse"))
          .startsWith("4\t");
      assertThat(troupe("quota copy" + node)).contains("1.0 GiB", "copy:/project");
      assertThat(attempt("backup create copy " + destination + node).output())
          .contains("holds the backups of another volume");
      assertThat(attempt("backup restore " + destination + " copy" + node).output())
          .hasLineCount(1)
          .contains("already exists");
      ShellRunner.run(dir, "rm $(ls -S dest/packs/*/* | head -1)");
      ShellRunner.Outcome partial = attempt("backup restore " + destination + " broken" + node);
      assertThat(partial.status()).isEqualTo(3);
      assertThat(partial.output()).contains("/large cannot be restored");
    }
  }

  @Test
  void aRestoreKeepsTheSettingsAndTakesAReplicaCount() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      for (int i = 1; i <= 3; i++) {
        cluster.osd(NodeLaunchMode.TEST_JVM, i);
      }
      String node = " --node " + cluster.address();
      cluster.runCommand(
          "volume data", "mkvol", "data", "--replicas", "1", "--durability", "interval");
      try (TroupeClient client = cluster.connect();
          TroupeVolume data = get(client.openVolume("data"))) {
        get(data.makeDirectory("/single"));
        get(data.setNewFileReplicas("/single", 1));
        MultiTenantClusterFixture.write(data, "/single/file", "text".repeat(500_000));
        try (VolumeFileSystem fs = get(client.openFileSystem("data"))) {
          get(fs.snapshotDirectory().set(".snap")).orThrow();
          get(fs.makeDirectory(fs.root(), Name.of(".snapshots"), 0755, Caller.ROOT)).orThrow();
        }
        cluster.runCommand("audit log", "chvol", "data", "--durability", "always", "--audit", "on");
        troupe("backup create data dest" + node);

        troupe("backup restore dest copy --replicas 3" + node);

        VolumePolicy policy =
            get(client.volumes()).stream()
                .filter(v -> v.name().equals("copy"))
                .findAny()
                .orElseThrow()
                .policy();
        assertThat(policy.replicas()).isEqualTo(3);
        assertThat(policy.durability()).contains(MetadataDurability.ALWAYS);
        assertThat(policy.features()).contains(VolumeFeature.AUDIT);
        assertThat(listing(client, "copy")).isEqualTo(listing(client, "data"));
        try (TroupeVolume copy = get(client.openVolume("copy"));
            VolumeFileSystem fs = get(client.openFileSystem("copy"))) {
          assertThat(get(fs.describe(get(copy.stat("/single/file")).inode())).orThrow())
              .contains("of OSDs");
          assertThat(get(fs.snapshotDirectory().get()).orThrow()).isEqualTo(".snap");
        }
        assertThat(get(client.status()).sets())
            .isNotEmpty()
            .allSatisfy(set -> assertThat(set.keepers().members()).hasSize(3));
      }
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SEAWEEDFS)
  void aBackupInS3IsListedAndRestored() throws Exception {
    try (SeaweedFsServer s3 = new SeaweedFsServer(Files.createDirectory(dir.resolve("s3")));
        OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      cluster.osd(NodeLaunchMode.TEST_JVM, 1);
      String node = " --node " + cluster.address();
      cluster.runCommand("volume data", "mkvol", "data");
      s3.createBucket("backups");
      environment.addAll(s3.environment());
      try (TroupeClient client = cluster.connect();
          TroupeVolume data = get(client.openVolume("data"))) {
        MultiTenantClusterFixture.write(data, "/small", "text");
        MultiTenantClusterFixture.write(data, "/large", "text".repeat(500_000));

        assertThat(troupe("backup create data s3://backups/data" + node))
            .contains("Z-1 of volume data is complete");
        assertThat(troupe("backup list s3://backups/data")).contains("Z-1");
        assertThat(troupe("backup restore s3://backups/data copy" + node))
            .contains("Z-1 to volume copy");

        assertThat(listing(client, "copy")).hasSize(2).isEqualTo(listing(client, "data"));
      }
    }
  }

  private static List<String> listing(TroupeClient client, String volume) throws Exception {
    try (VolumeFileSystem fs = get(client.openFileSystem(volume))) {
      return VolumeTreeListing.of(fs, FileId.ROOT_INODE);
    }
  }

  @Test
  void aRestoreKeepsThePoliciesUnlessTheyAreReplaced() throws Exception {
    Path plugins = Files.createDirectory(dir.resolve("plugins"));
    for (String example : List.of("NoDelete.java", "LeastUsedPlacement.java")) {
      Files.copy(Path.of("../examples/plugins", example), plugins.resolve(example));
    }
    ShellRunner.run(dir, "chmod -R go-w plugins");
    String withPlugins = "-Dtroupe.plugins=" + plugins;
    VolumePolicyNames saved = new VolumePolicyNames("least-used", "", "no-delete");
    List<String> files;
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir.resolve("source"), withPlugins)) {
      cluster.osd(NodeLaunchMode.TEST_JVM, 1, withPlugins);
      String node = " --node " + cluster.address();
      troupe("mkvol data --placement least-used --authorization no-delete" + node);
      try (TroupeClient client = cluster.connect();
          TroupeVolume data = get(client.openVolume("data"))) {
        MultiTenantClusterFixture.write(data, "/file", "text".repeat(500_000));
        files = listing(client, "data");
        troupe("backup create data dest" + node);

        troupe("backup restore dest copy" + node);

        assertThat(policies(client, "copy")).isEqualTo(saved);
        assertThat(listing(client, "copy")).isEqualTo(files);
      }
    }

    Files.delete(plugins.resolve("LeastUsedPlacement.java"));
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir.resolve("target"), withPlugins)) {
      cluster.osd(NodeLaunchMode.TEST_JVM, 1, withPlugins);
      String node = " --node " + cluster.address();
      assertThat(attempt("backup restore dest copy" + node).output())
          .hasLineCount(1)
          .contains("placement policy least-used is not loaded", "--placement free-space")
          .doesNotContain("--authorization");

      troupe("backup restore dest copy --placement free-space" + node);

      try (TroupeClient client = cluster.connect()) {
        assertThat(policies(client, "copy")).isEqualTo(saved.withPlacement(""));
        assertThat(listing(client, "copy")).isEqualTo(files);
      }
    }
  }

  private static VolumePolicyNames policies(TroupeClient client, String volume) throws Exception {
    try (VolumeFileSystem fs = get(client.openFileSystem(volume))) {
      return get(client.admin().policies()).volume(fs.volume());
    }
  }
}
