package io.troupe.node.it;

import static io.troupe.node.it.RawProtocolClient.errno;
import static io.troupe.node.it.RawProtocolClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.FileCapabilityToken;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.sharding.NodeAddresses;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests restricted keys, quotas and the audit log with well-behaved and misbehaving clients, using
 * real processes.
 */
@RequiresMount
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UntrustedClientAccessTest {
  private static final String ALICE = "setpriv --reuid 1000 --regid 1000 --clear-groups ";

  private MultiTenantClusterFixture multiTenantClusterFixture;
  private Path teamKey;
  private Path mount;

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    multiTenantClusterFixture = new MultiTenantClusterFixture(dir);
    get(multiTenantClusterFixture.operator.changeAudit("home", true));
    teamKey = multiTenantClusterFixture.key("team", "--volume home:/a --map-users 1000=2001");
    mount = multiTenantClusterFixture.mount(teamKey);
  }

  @AfterAll
  void stop() {
    multiTenantClusterFixture.close();
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ACL)
  void aMountShowsItsDirectoryToItsUsers() {
    assertThat(ShellRunner.run(mount, "cat hello")).isEqualTo(MultiTenantClusterFixture.HELLO);
    assertThat(
            ShellRunner.run(
                mount,
                ALICE
                    + "sh -c 'mkdir own && head -c 3000000 /dev/urandom >own/f && cp own/f own/g && mv own/g g && cmp own/f g && setfacl -m u:1000:r g && stat -c %u:%g g && getfacl -n g | grep -c user:1000:'"))
        .isEqualTo("1000:1000\n1\n");
    assertThat(get(multiTenantClusterFixture.home.stat("/a/g")).uid()).isEqualTo(2001);

    MultiTenantClusterFixture.write(multiTenantClusterFixture.home, "/a/later", "seen at once");

    assertThat(ShellRunner.run(mount, "cat later; ls | grep -c secret; stat -c %u private"))
        .isEqualTo("seen at once0\n65534\n");
  }

  @Test
  void rootIsNobody() {
    ShellRunner.run(mount, ALICE + "sh -c 'umask 077; echo hers >hers'");

    assertThat(ShellRunner.attempt(mount, "cat hers").output()).contains("Permission denied");
    assertThat(ShellRunner.attempt(mount, "rm -f hers").output())
        .contains("Operation not permitted");
    assertThat(ShellRunner.attempt(mount, "chmod 644 hers").output())
        .contains("Operation not permitted");
    assertThat(ShellRunner.attempt(mount, "ls private").output()).contains("Permission denied");
    assertThat(ShellRunner.attempt(mount, "echo x >>hello").output()).contains("Permission denied");
    assertThat(ShellRunner.run(mount, "echo x >of-root && stat -c %u of-root"))
        .isEqualTo("65534\n");
  }

  private FileSystem javaFiles(TroupeClient client) throws IOException {
    URI uri = URI.create("troupe://" + multiTenantClusterFixture.cluster.head() + "/home");
    return FileSystems.newFileSystem(uri, Map.of("client", client, "uid", 1000, "gid", 1000));
  }

  @Test
  void javaFilesFollowThePermissionsOfTheKey() throws IOException {
    try (TroupeClient client = multiTenantClusterFixture.cluster.connect(teamKey);
        FileSystem fs = javaFiles(client)) {
      Path hello = fs.getPath("/hello");
      Path copy = Files.copy(hello, fs.getPath("/java-copy"), StandardCopyOption.COPY_ATTRIBUTES);

      assertThat(Files.readString(copy)).isEqualTo(MultiTenantClusterFixture.HELLO);
      assertThat(fs.isReadOnly()).isFalse();
      assertThat(Files.isWritable(copy)).isTrue();
      assertThat(Files.isWritable(hello)).isFalse();
      assertThat(Files.isWritable(fs.getPath("/"))).isTrue();
      assertThat(Files.isExecutable(fs.getPath("/"))).isTrue();
      assertThat(Files.isReadable(fs.getPath("/private"))).isFalse();
      assertThat(Files.isExecutable(fs.getPath("/private"))).isFalse();
    }
  }

  @Test
  void javaFilesReportAReadOnlyKey() throws IOException {
    Path key = multiTenantClusterFixture.key("java-reader", "--volume home:/a --rights ro");
    try (TroupeClient client = multiTenantClusterFixture.cluster.connect(key);
        FileSystem fs = javaFiles(client)) {
      Path hello = fs.getPath("/hello");

      assertThat(fs.isReadOnly()).isTrue();
      assertThat(Files.getFileStore(hello).isReadOnly()).isTrue();
      assertThat(Files.isReadable(hello)).isTrue();
      assertThat(Files.isWritable(hello)).isFalse();
    }
  }

  @Test
  void guessedInodeNumbersAreDenied() throws IOException {
    try (RawProtocolClient rogue =
        new RawProtocolClient(multiTenantClusterFixture.cluster.head(), teamKey)) {
      for (FileId file :
          List.of(
              multiTenantClusterFixture.file("/"),
              multiTenantClusterFixture.file("/secret"),
              multiTenantClusterFixture.file("/a/private/notes"))) {
        assertThat(
                errno(
                    rogue.<Attributes>request(
                        file, r -> new VolumeCommand.GetAttributes(file.inode(), r))))
            .isEqualTo(Errno.EACCES);
        assertThat(errno(rogue.capability(file, PermissionBits.READ))).isEqualTo(Errno.EACCES);
      }
      FileId top = multiTenantClusterFixture.file("/a");

      assertThat(
              rogue
                  .<Attributes>request(
                      top, r -> new VolumeCommand.Lookup(top.inode(), Name.of(".."), r))
                  .orThrow()
                  .inode())
          .isEqualTo(top.inode());
      assertThat(rogue.port().view().volumes())
          .extracting(RegisteredVolume::name)
          .containsExactly("home");
    }
  }

  @Test
  void osdRequiresAMatchingCapability() throws IOException {
    FileId hello = multiTenantClusterFixture.file("/a/hello");
    FileId secret = multiTenantClusterFixture.file("/secret");
    byte[] read = new byte[MultiTenantClusterFixture.HELLO.length()];
    try (RawProtocolClient rogue =
            new RawProtocolClient(
                multiTenantClusterFixture.cluster.head(),
                multiTenantClusterFixture.key("liar", "--volume home:/a --rights ro"));
        RawProtocolClient victim =
            new RawProtocolClient(multiTenantClusterFixture.cluster.head(), teamKey)) {
      byte[] own = rogue.capability(hello, PermissionBits.READ).orThrow();
      FileCapabilityToken parsed = FileCapabilityToken.read(own).orElseThrow();
      byte[] forged =
          new FileCapabilityToken(
                  parsed.signer(),
                  parsed.keyNumber(),
                  parsed.bearer(),
                  secret,
                  parsed.rights(),
                  parsed.view(),
                  parsed.expiresAt(),
                  parsed.osds(),
                  1,
                  0)
              .signed(new byte[32]);

      assertThat(
              Stream.of(
                      rogue.transfer(ObjectRequest.Kind.READ, hello, 1, read),
                      rogue.presentCapability(
                          hello, victim.capability(hello, PermissionBits.READ).orThrow()),
                      rogue.presentCapability(secret, own),
                      rogue.presentCapability(secret, forged),
                      rogue.transfer(ObjectRequest.Kind.READ, secret, 1, read),
                      rogue.transfer(
                          ObjectRequest.Kind.READ, ObjectTarget.segmentFile(1, 1), 0, read))
                  .map(RawProtocolClient::errno))
          .containsOnly(Errno.EACCES);
      assertThat(read).containsOnly(0);
      assertThat(errno(rogue.capability(hello, PermissionBits.WRITE))).isEqualTo(Errno.EROFS);

      rogue.presentCapability(hello, own).orThrow();
      assertThat(errno(rogue.transfer(ObjectRequest.Kind.WRITE, hello, parsed.view(), read)))
          .isEqualTo(Errno.EACCES);
      assertThat(errno(rogue.transfer(ObjectRequest.Kind.READ, hello, parsed.view() + 1, read)))
          .isEqualTo(Errno.EACCES);
      rogue.transfer(ObjectRequest.Kind.READ, hello, parsed.view(), read).orThrow();
    }

    assertThat(read).asString().isEqualTo(MultiTenantClusterFixture.HELLO);
    for (String cause :
        List.of(
            "has presented no valid capability to read",
            "has presented no valid capability to write",
            "has presented a capability of another client",
            "has presented a capability for another file",
            "has presented a capability that no running MRC has signed",
            "has presented a capability for an outdated location",
            "has sent a request that is reserved for OSDs")) {
      MultiTenantClusterFixture.assertLoggedOnce(
          multiTenantClusterFixture.osd, "client liar " + cause);
    }
  }

  @Test
  void gateRelaysOnlyPermittedRequests() throws IOException {
    FileId root = multiTenantClusterFixture.file("/");
    try (RawProtocolClient full =
            new RawProtocolClient(
                multiTenantClusterFixture.cluster.head(),
                multiTenantClusterFixture.key("full", ""));
        RawProtocolClient team =
            new RawProtocolClient(multiTenantClusterFixture.cluster.head(), teamKey)) {
      OsdId osd = OsdId.of(full.port().view().online(Role.OSD).getFirst().record().node());

      assertThat(errno(full.<Done>request(root, VolumeCommand.Destroy::new)))
          .isEqualTo(Errno.EACCES);
      assertThat(
              errno(
                  get(
                      full.port()
                          .<Done>askReplica(
                              osd,
                              multiTenantClusterFixture.file("/secret"),
                              ReplicaCommand.Delete::new))))
          .isEqualTo(Errno.EACCES);
      assertThat(
              errno(
                  get(
                      team.port()
                          .<Done>askDirectory(
                              r -> new DirServiceCommand.RemoveVolume("other", r)))))
          .isEqualTo(Errno.EACCES);
      sendClusterHandshake(team.security());
    }

    assertThat(get(multiTenantClusterFixture.operator.volumes())).hasSize(2);
    MultiTenantClusterFixture.assertLoggedOnce(
        multiTenantClusterFixture.head, "client team has a key for home:/a");
    assertThat(multiTenantClusterFixture.head.output())
        .containsPattern("client team has a key for home:/a.*needs an unrestricted key");
    MultiTenantClusterFixture.assertLoggedOnce(
        multiTenantClusterFixture.head, "client team has sent a message that only nodes may send");
    MultiTenantClusterFixture.assertLoggedOnce(
        multiTenantClusterFixture.head, "client full has sent a message that only nodes may send");
  }

  private void sendClusterHandshake(TlsContext as) throws IOException {
    try (Socket socket = as.newTrustManager().context(as.key()).getSocketFactory().createSocket()) {
      socket.connect(NodeAddresses.socket(multiTenantClusterFixture.cluster.head()));
      socket.setSoTimeout((int) MultiTenantClusterFixture.LIMIT.toMillis());
      socket.getOutputStream().write("AKKA\1".getBytes(StandardCharsets.US_ASCII));
      TestConditionPoller.holds(
          "it is refused",
          MultiTenantClusterFixture.LIMIT,
          () -> multiTenantClusterFixture.head.output().contains("client team has sent"));
    }
  }

  @Test
  void quotaSetExplainsAWrongDirectory() throws IOException {
    assertThat(multiTenantClusterFixture.output("no volume", "quota set home/a --files 5"))
        .contains("VOLUME:/PATH");
    assertThat(multiTenantClusterFixture.output("has no", "quota set home:/missing --files 5"))
        .contains("volume home has no /missing: create it first");
  }

  @Test
  void quotaSetFindsTheClusterOfAPathInAMount() throws IOException {
    get(multiTenantClusterFixture.home.makeDirectory("/counted"));
    // The team's mount shows only a subtree, so its paths are not those of the volume.
    Path whole = multiTenantClusterFixture.mount(multiTenantClusterFixture.key("whole", ""));
    String command = "quota set " + whole.resolve("counted") + " --bytes 8MiB";

    assertThat(multiTenantClusterFixture.outputWithoutNode("has", command))
        .startsWith("home:/counted has ")
        .endsWith(" of 8.0 MiB, and 1 file");
  }

  @Test
  void clientCreateExplainsAMissingDirectory() throws IOException {
    Path key = teamKey.resolveSibling("misplaced.pem");
    String command = "client create misplaced --volume home:/missing --out " + key;

    assertThat(multiTenantClusterFixture.output("has no", command))
        .contains("volume home has no /missing: create it first");
    assertThat(key).doesNotExist();
  }

  @Test
  void aQuotaRefusesTheWriteAndShowsInDf() throws IOException {
    ShellRunner.run(
        mount, ALICE + "sh -c 'mkdir small && head -c 1048576 /dev/zero >small/before'");
    assertThat(
            multiTenantClusterFixture.output(
                "has", "quota set home:/a/small --bytes 8MiB --files 5"))
        .isEqualTo("home:/a/small has 1.0 MiB of 8.0 MiB, and 2 of 5 files");

    assertThat(
            ShellRunner.attempt(mount, ALICE + "dd if=/dev/zero of=small/large bs=256k count=100")
                .output())
        .contains("error writing 'small/large': Disk quota exceeded")
        .contains("28+0 records out");
    assertThat(
            ShellRunner.run(mount, "df -k --output=size,avail,itotal,iavail small | tail -1")
                .strip()
                .split(" +", -1))
        .containsExactly("8192", "0", "5", "2");
    assertThat(ShellRunner.attempt(mount, ALICE + "touch small/1 small/2 small/3").output())
        .containsOnlyOnce("Disk quota exceeded");
    assertThat(ShellRunner.attempt(mount, ALICE + "truncate -s 9M small/1").output())
        .contains("Disk quota exceeded");
    assertThat(multiTenantClusterFixture.output("NAME", "quota"))
        .containsPattern("directory +8.0 MiB +8.0 MiB +5 +5  home:/a/small");

    ShellRunner.run(mount, ALICE + "mv small/large moved-out");

    TestConditionPoller.holds(
        "there is room again",
        MultiTenantClusterFixture.LIMIT,
        () -> ShellRunner.attempt(mount, ALICE + "cp small/before small/3").status() == 0);
  }

  @Test
  void writeBackRespectsQuotaAuditLogAndPermissions() throws IOException, InterruptedException {
    ShellRunner.run(mount, ALICE + "mkdir -p many/in");
    multiTenantClusterFixture
        .home
        .quotas()
        .set(
            Account.ofDirectory(multiTenantClusterFixture.file("/a/many").inode()),
            new Amount(1 << 30, 1102));
    Path in = mount.resolve("many/in");

    // The first files are created on an allowance, and the last ones by the MRC.
    ShellRunner.run(in, ALICE + "sh -c 'for i in $(seq 100); do echo x >f$i; done'");
    assertThat(ShellRunner.attempt(in, "touch of-root").output()).contains("Permission denied");
    String refused =
        ShellRunner.attempt(in, ALICE + "sh -c 'for i in $(seq 101 1103); do true >f$i; done'")
            .output();

    assertThat(refused.lines())
        .hasSize(3)
        .allMatch(line -> line.matches(".*f110[123]: Disk quota exceeded"));
    ShellRunner.run(in, "sync f1");
    assertThat(get(multiTenantClusterFixture.home.stat("/a/many/in/f100")).uid()).isEqualTo(2001);
    assertThat(ShellRunner.run(in, "cat f1 f100 f1100")).isEqualTo("x\nx\n");
    ShellRunner.run(mount, ALICE + "sh -c 'rm -r many/in && sync many'");
    String log = multiTenantClusterFixture.output("rmdir", "audit home").replaceAll(" +", " ");
    assertThat(log.lines().filter(line -> line.contains("team 2001 create ok /a/many/in/")))
        .hasSize(1100);
    assertThat(log.lines().filter(line -> line.contains("team 2001 unlink ok /a/many/in/")))
        .hasSize(1100);
    assertThat(log).as("a capability for files whose creation is deferred").contains("reserved=");
  }

  @Test
  void auditLogRecordsClientUserAndAction() throws IOException {
    ShellRunner.run(
        mount,
        ALICE
            + "sh -c 'mkdir seen && umask 077 && echo x >seen/f && mv seen/f seen/g && cat seen/g'");
    ShellRunner.attempt(mount, "cat seen/g");
    ShellRunner.run(mount, ALICE + "sh -c 'rm seen/g && sync seen'");

    assertThat(multiTenantClusterFixture.output("unlink", "audit home").replaceAll(" +", " "))
        .containsSubsequence(
            "team 2001 mkdir ok /a/seen",
            "team 2001 create ok /a/seen/f",
            "team - write ok /a/seen/f (size=2)",
            "team 2001 rename ok /a/seen/f -> /a/seen/g",
            "team 2001 open ok /a/seen/g (r)",
            "team 65534 open EACCES /a/seen/g (r)",
            "team 2001 unlink ok /a/seen/g");
  }
}
