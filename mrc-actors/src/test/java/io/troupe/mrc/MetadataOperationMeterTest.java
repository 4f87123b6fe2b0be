package io.troupe.mrc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.FileSystemOperationKind;
import io.troupe.actors.metrics.LatencyRecordingReplyRef;
import io.troupe.actors.metrics.OperationOutcomeCategory;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

final class MetadataOperationMeterTest {
  private final ClientOperationMetrics activity = new ClientOperationMetrics();
  private final MetadataOperationMeter meter =
      new MetadataOperationMeter(activity, new VolumeId(new UUID(1, 1)));

  @Test
  void countsOnlyProcessedChangesOfWriteBackBatch() {
    TestInbox<Result<WriteBackBatchAck>> client = TestInbox.create();
    BufferedMetadataChange unlink =
        new BufferedMetadataChange.Unlink(FileTime.EPOCH, 1, Name.of("a"), 2, OptionalInt.empty());
    var batch =
        new VolumeCommand.HandOver(
            1,
            10,
            Collections.nCopies(5, unlink),
            List.of(),
            client.getRef().unsafeUpcast(),
            client.getRef(),
            Optional.empty());
    Result<WriteBackBatchAck> reply =
        Result.ok(new WriteBackBatchAck(12, List.of(), true, 12, false));

    ((VolumeCommand.HandOver) meter.meter(batch)).replyTo().tell(reply);

    client.expectMessage(reply);
    assertThat(activity.stats(FileSystemOperationKind.UNLINK).count(OperationOutcomeCategory.OK))
        .isEqualTo(2);
    assertThat(activity.stats(FileSystemOperationKind.UNLINK).count(OperationOutcomeCategory.ERROR))
        .isOne();
  }

  @Test
  void measuresReadsOfSnapshots() {
    TestInbox<Result<Attributes>> client = TestInbox.create();

    var read =
        (VolumeCommand.At)
            meter.meter(
                new VolumeCommand.At(3, new VolumeCommand.GetAttributes(1, client.getRef())));

    assertThat(read.snapshot()).isEqualTo(3);
    assertThat(read.replyTo()).isInstanceOf(LatencyRecordingReplyRef.class);
  }

  @Test
  void aLookupThatAnotherPartitionAnswersCountsOnce() {
    TestInbox<Result<Attributes>> client = TestInbox.create();
    var lookup =
        (VolumeCommand.Lookup)
            meter.meter(new VolumeCommand.Lookup(1, Name.of("a"), client.getRef()));

    assertThat(LatencyRecordingReplyRef.forwarded(lookup.replyTo())).isSameAs(client.getRef());
    assertThat(activity.stats(FileSystemOperationKind.LOOKUP).count(OperationOutcomeCategory.OK))
        .isOne();
  }
}
