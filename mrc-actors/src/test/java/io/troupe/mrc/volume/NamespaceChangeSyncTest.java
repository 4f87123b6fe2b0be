package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Clients' changes of names in a volume with the durability {@code interval}. */
final class NamespaceChangeSyncTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final int CLIENTS = 50;

  private final SimPartitionedVolume volume =
      new SimPartitionedVolume(new Random(1), 1, ProtocolVersions.NEWEST);
  private final SimPartitionedVolume.Node node = volume.node(ROOT);

  @Test
  void concurrentCreatesShareTheSyncThatPrecedesTheirReplies() {
    volume.file(ROOT, volume.name());
    volume.faultsEnd = Long.MAX_VALUE; // the disk now distinguishes synced commits
    int before = node.disk.batches();
    List<Integer> unsyncedAtReply = new ArrayList<>();

    for (int client = 0; client < CLIENTS; client++) {
      create(client, () -> unsyncedAtReply.add(node.disk.unsyncedBatches()));
    }
    volume.runUntil(() -> unsyncedAtReply.size() == CLIENTS);

    assertThat(unsyncedAtReply).containsOnly(0);
    assertThat(node.disk.batches() - before).as("the first create, and all others").isEqualTo(2);
  }

  private void create(int client, Runnable created) {
    OperationId id = new OperationId(new UUID(1, client), 0, 1);
    node.process.server.handle(
        new VolumeCommand.Once(
            new RequestAttemptContext(
                id,
                false,
                0,
                0,
                Optional.of(MetadataDurability.INTERVAL),
                0,
                false,
                Optional.empty(),
                List.of()),
            new VolumeCommand.MakeNode(
                ROOT,
                volume.name(),
                FileType.REGULAR.bits(),
                0,
                Caller.ROOT,
                SimActorRefs.to(
                    (Result<Attributes> result) -> {
                      assertThat(result).isInstanceOf(Result.Ok.class);
                      created.run();
                    }))));
  }
}
