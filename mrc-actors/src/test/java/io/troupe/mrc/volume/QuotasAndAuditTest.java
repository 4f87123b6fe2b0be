package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.SubtreeHardLinkCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.mrc.VolumeCommandFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Quotas and the audit log, within a partition and across two. */
final class QuotasAndAuditTest {
  private static final Name F = Name.of("f");
  private static final Name G = Name.of("g");

  private final SimPartitionedVolume cluster =
      new SimPartitionedVolume(new Random(1), 2, ProtocolVersions.NEWEST);

  private static String outcome(Result<?> result) {
    return result instanceof Result.Failed<?> f ? f.errno().name() : "ok";
  }

  private Attributes attributes(long inode) {
    cluster.runFor(100);
    return cluster.node(inode).namespace().attributes(inode).orThrow();
  }

  private void markSubtree(long tree, long file, FileTime ctime) {
    for (long inode : List.of(tree, file)) {
      cluster
          .<Integer>askAndWait(inode, r -> new VolumeCommand.Enclose(tree, 0, List.of(inode), r))
          .orThrow();
    }
    List<SubtreeHardLinkCount> counts = List.of(new SubtreeHardLinkCount(file, ctime, 1));
    cluster.<Done>askAndWait(file, r -> new VolumeCommand.CountLinks(tree, counts, r)).orThrow();
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
  void aFileLeavesASubtreeWithItsLastNameThere(int insidePartition, int outsidePartition) {
    long inside = cluster.directoryIn(insidePartition);
    long outside = cluster.directoryIn(outsidePartition);
    long file = cluster.file(cluster.directoryIn(0), F);
    cluster.link(file, inside, F).orThrow();
    markSubtree(inside, file, attributes(file).ctime());

    cluster.link(file, outside, G).orThrow();
    cluster.link(file, inside, G).orThrow();
    cluster.unlink(inside, F);
    assertThat(attributes(file).trees()).containsExactly(inside);

    cluster.file(inside, F);
    cluster
        .<Done>askAndWait(
            inside, r -> new VolumeCommand.Rename(inside, F, inside, G, RenameMode.REPLACE, r))
        .orThrow();
    assertThat(attributes(file).trees()).isEmpty();
    assertThat(outcome(cluster.link(file, inside, F))).isEqualTo("EXDEV");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void staleLinkCountAllowsNoCrossSubtreeLink(int outsidePartition) {
    long inside = cluster.directoryIn(0);
    long file = cluster.file(inside, F);
    FileTime counted = attributes(file).ctime();
    cluster.link(file, inside, G).orThrow();

    markSubtree(inside, file, counted);

    assertThat(outcome(cluster.link(file, cluster.directoryIn(outsidePartition), F)))
        .isEqualTo("EXDEV");
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "1, 0"})
  void aWriterWaitsBrieflyForTheQuotaOfADeletedFile(int deletedPartition, int writtenPartition) {
    long directory = cluster.directoryIn(deletedPartition);
    long deleted = cluster.file(directory, F);
    long written = cluster.file(cluster.directoryIn(writtenPartition), G);
    for (long inode : List.of(1L << PartitionId.INODE_BITS, 0L)) {
      cluster
          .<Boolean>askAndWait(
              inode, r -> new VolumeCommand.SetQuota(Account.VOLUME, Amount.ofBytes(10), r))
          .orThrow();
    }
    cluster
        .<AttributesAndLayout>askAndWait(
            deleted, r -> VolumeCommandFixtures.beginTruncate(deleted, 10, Optional.empty(), 0, r))
        .orThrow();
    VolumeCommand.Writer writer = new VolumeCommand.Writer(written, 1, 1);
    Supplier<Result<WriteQuotaVoucher>> write =
        () -> cluster.askAndWait(written, r -> new VolumeCommand.Vouch(writer, 10, 0, r, false));

    cluster.unlink(directory, F);

    assertThat(outcome(write.get())).isEqualTo("EBUSY");
    cluster.runFor(6_000);
    assertThat(outcome(write.get())).isEqualTo("EDQUOT");
  }

  @Test
  void aRepeatedChangeAcrossPartitionsIsAuditedOnce() {
    long file = cluster.file(cluster.directoryIn(1), F);
    cluster.runFor(100);
    cluster.enable(VolumeFeature.AUDIT);
    List<Result<Attributes>> answers = new ArrayList<>();

    for (int i = 0; i < 3; i++) {
      RequestAttemptContext attempt =
          VolumeCommandFixtures.attempt(new OperationId(new UUID(1, 1), 0, 1), i > 0);
      cluster
          .node(0)
          .process
          .server
          .handle(
              new VolumeCommand.Once(
                  attempt,
                  new VolumeCommand.Link(
                      file, FileId.ROOT_INODE, G, SimActorRefs.to(answers::add))));
    }
    cluster.runFor(1_000);

    assertThat(answers.stream().map(QuotasAndAuditTest::outcome)).containsExactly("ok", "ok", "ok");
    assertThat(cluster.node(0).namespace().audit(0).entries())
        .extracting(AuditEntry::errno)
        .containsExactly(AuditEntry.BEGUN, 0);
  }
}
