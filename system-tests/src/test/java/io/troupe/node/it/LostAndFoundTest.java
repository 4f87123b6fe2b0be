package io.troupe.node.it;

import static io.troupe.node.it.RawProtocolClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restricted key's buffered create conflicts, in a volume with several partitions. */
@Timeout(600)
final class LostAndFoundTest {
  @Test
  void statusReportsTheFileUntilItIsRemoved(@TempDir Path dir) throws IOException {
    try (MultiTenantClusterFixture fixture = new MultiTenantClusterFixture(dir);
        RawProtocolClient client =
            new RawProtocolClient(
                fixture.cluster.head(),
                fixture.key("team", "--volume home:/a --map-users 1000=2002"))) {
      long inode = createTakenName(client, fixture.file("/a"));

      assertThat(fixture.output("volumes:", "status"))
          .contains("! volume home has 1 file of user 2002 in \"/a/lost+found/2002\"");

      get(fixture.home.delete("/a/lost+found/2002/" + inode + "-hello"));
      assertThat(fixture.output("volumes:", "status")).doesNotContain("lost+found");
    }
  }

  private static long createTakenName(RawProtocolClient client, FileId directory) {
    ReservedInodeRange reserved =
        client.<ReservedInodeRange>request(directory, VolumeCommand.Reserve::new).orThrow();
    BufferedMetadataChange make =
        new BufferedMetadataChange.Make(
            reserved.at(),
            directory.inode(),
            Name.of("hello"),
            reserved.first(),
            FileType.REGULAR.bits() | 0644,
            0,
            new Caller(1000, 1000),
            Optional.of(reserved.places().getFirst()),
            Optional.empty());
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
    TestConditionPoller.holds(
        "the file is set aside",
        MultiTenantClusterFixture.LIMIT,
        () ->
            client.<WriteBackBatchAck>request(
                        directory,
                        r ->
                            new VolumeCommand.Once(
                                attempt,
                                new VolumeCommand.HandOver(
                                    7,
                                    1,
                                    List.of(make),
                                    List.of(),
                                    client.newSession(),
                                    r,
                                    Optional.empty())))
                    instanceof Result.Ok<WriteBackBatchAck>(WriteBackBatchAck ack)
                && ack.isSetAside());
    return reserved.first();
  }
}
