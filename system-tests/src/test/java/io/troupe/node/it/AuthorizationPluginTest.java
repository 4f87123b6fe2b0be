package io.troupe.node.it;

import static io.troupe.node.it.RawProtocolClient.errno;
import static io.troupe.node.it.RawProtocolClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an authorization plug-in in a secured cluster, through a mount and with requests that no
 * mount would send.
 */
@RequiresMount
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AuthorizationPluginTest {
  private static final String POLICY =
      """
  import io.troupe.actors.policy.*;
  public class Rules implements AuthorizationPolicy {
    public String name() { return "rules"; }
    public boolean permits(AccessRequest r) {
      if (r.name().equals("boom")) throw new IllegalStateException("boom");
      return switch (r.operation()) {
        case READ -> r.inode().uid() != 2002;
        case DELETE -> !r.name().startsWith("keep");
        case CHANGE_ATTRIBUTES -> false;
        default -> true;
      };
    }
  }
  """;

  private MultiTenantClusterFixture fixture;
  private Path key;
  private Path mount;

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    Path plugins = Files.createDirectory(dir.resolve("plugins"));
    Files.writeString(plugins.resolve("Rules.java"), POLICY);
    ShellRunner.run(dir, "chmod -R go-w plugins");
    fixture =
        new MultiTenantClusterFixture(
            dir,
            NodeLaunchMode.TEST_JVM,
            "-Dtroupe.plugin-timeout=30s -Dtroupe.plugins=" + plugins);
    key = fixture.key("team", "--volume home");
    get(fixture.operator.admin().changePolicy("home", PolicyKind.AUTHORIZATION, "rules"));
    try (RawProtocolClient client = new RawProtocolClient(fixture.cluster.head(), key)) {
      TestConditionPoller.holds(
          "the policy applies",
          MultiTenantClusterFixture.LIMIT,
          () ->
              client.capability(fixture.file("/a/private/notes"), PermissionBits.READ)
                  instanceof Result.Failed<?>);
    }
    mount = fixture.mount(key);
  }

  @AfterAll
  void stop() {
    fixture.close();
  }

  @Test
  void theSystemCallReturnsARefusalEvenInABurstOfChanges() {
    String output =
        ShellRunner.attempt(
                mount,
                "mkdir burst && cd burst && for i in $(seq 40); do echo x >keep$i; chmod 600 keep$i; rm -f keep$i; echo x >f$i; rm f$i; done")
            .output();

    assertThat(output.lines()).hasSize(80).allMatch(line -> line.endsWith("Permission denied"));
    assertThat(ShellRunner.run(mount, "cat burst/* | wc -l")).isEqualTo("40\n");
    assertThat(ShellRunner.attempt(mount, "mv burst/keep1 burst/moved").output())
        .contains("Permission denied");
    assertThat(ShellRunner.attempt(mount, "echo y >burst/new; mv burst/new burst/keep1").output())
        .contains("Permission denied");
    get(fixture.home.delete("/burst/keep1"));
  }

  @Test
  void dataIsRefusedInTheVolumeAndInItsSnapshots() throws IOException {
    fixture.output("monday", "snapshot create home monday");

    assertThat(ShellRunner.run(mount, "cat .snapshots/monday/a/hello"))
        .isEqualTo(MultiTenantClusterFixture.HELLO);
    for (String file : List.of("a/private/notes", ".snapshots/monday/a/private/notes")) {
      assertThat(ShellRunner.attempt(mount, "cat " + file).output()).contains("Permission denied");
    }
  }

  @Test
  void aBatchIsAppliedOnlyUpToItsFirstRefusedChange() throws IOException {
    get(fixture.home.makeDirectory("/batch"));
    List<String> names = List.of("before", "keep", "after");
    names.forEach(name -> MultiTenantClusterFixture.write(fixture.home, "/batch/" + name, name));
    FileId directory = fixture.file("/batch");
    List<BufferedMetadataChange> changes =
        names.stream()
            .<BufferedMetadataChange>map(
                name ->
                    new BufferedMetadataChange.Unlink(
                        FileTime.of(Instant.now()),
                        directory.inode(),
                        Name.of(name),
                        fixture.file("/batch/" + name).inode(),
                        OptionalInt.empty()))
            .toList();

    try (RawProtocolClient client = new RawProtocolClient(fixture.cluster.head(), key)) {
      assertThat(flush(client, directory, 1, changes).upTo()).isEqualTo(1);
      WriteBackBatchAck rest = flush(client, directory, 2, changes.subList(1, 3));

      assertThat(rest.refusedFrom()).isEqualTo(2);
      assertThat(rest.conflicts())
          .containsExactly("refused by the authorization policy rules of volume home");
      assertThat(errno(client.<ReservedInodeRange>request(directory, VolumeCommand.Reserve::new)))
          .isEqualTo(Errno.EOPNOTSUPP);
      assertThat(
              errno(client.<Notices>request(directory, r -> new VolumeCommand.Watch(0, false, r))))
          .isEqualTo(Errno.EACCES);
    }
    assertThat(ShellRunner.run(mount, "ls batch")).isEqualTo("after\nkeep\n");
  }

  private static WriteBackBatchAck flush(
      RawProtocolClient client,
      FileId directory,
      long first,
      List<BufferedMetadataChange> changes) {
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
    return client
        .<WriteBackBatchAck>request(
            directory,
            r ->
                new VolumeCommand.Once(
                    attempt,
                    new VolumeCommand.HandOver(
                        7, first, changes, List.of(), client.newSession(), r, Optional.empty())))
        .orThrow();
  }

  @Test
  void aFaultRefusesTheRequestAndIsReported() throws IOException {
    assertThat(ShellRunner.attempt(mount, "cat boom").output()).contains("Permission denied");

    TestConditionPoller.holds(
        "the DIR knows the fault",
        MultiTenantClusterFixture.LIMIT,
        () -> get(fixture.operator.admin().policies()).toString().contains("boom"));
    assertThat(fixture.output("rules", "plugins list"))
        .contains(
            "Rules.java", "threw java.lang.IllegalStateException at Rules.java:5: boom", " ok");
    assertThat(fixture.output("rules", "plugins list --json")).contains("\"fault\":\"threw");
    assertThat(fixture.output("volumes:", "status"))
        .contains("! the authorization plug-in rules on node");
    assertThat(ShellRunner.run(mount, "cat a/hello")).isEqualTo(MultiTenantClusterFixture.HELLO);
  }
}
