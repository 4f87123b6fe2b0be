package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Simulates one user's writers, which fill and free a quota across several real {@link
 * MetadataPartitionServer}s. Messages are lost, duplicated and delayed, and power failures lose
 * unsynced commits. Usage must never exceed the limit, and in the end the whole quota must be
 * usable.
 */
final class QuotaSim {
  private static final Caller USER = new Caller(7, 7);
  private static final Account ACCOUNT = Account.ofUser(USER.uid());
  private static final Amount LIMIT = new Amount(1_000, 20);
  private static final int WRITERS = 5;
  private static final int FAULTS_MILLIS = 4_000;
  private static final int EXPIRY_MILLIS = 11 * 60_000;

  /** A deliberate bug that the simulation must detect. */
  enum QuotaMutant {
    NONE,
    /** A power failure may lose the record of a quota transfer. */
    SYNCS_NOTHING,
    /** The first partition cannot collect the others' quota. */
    COLLECTS_NOTHING,
    /** A mount defers changes although it was refused an allowance. */
    DEFERS_WITHOUT_ALLOWANCE
  }

  private final Random random;
  private final QuotaMutant mutant;
  private final SimPartitionedVolume cluster;
  private final List<Long> directories = new ArrayList<>();
  private int busy;

  QuotaSim(long seed, QuotaMutant mutant) {
    this.random = new Random(seed);
    this.mutant = mutant;
    this.cluster = new SimPartitionedVolume(random, 1 + random.nextInt(4), ProtocolVersions.NEWEST);
    cluster.syncs = mutant != QuotaMutant.SYNCS_NOTHING;
    cluster.drops =
        asked -> mutant == QuotaMutant.COLLECTS_NOTHING && asked instanceof VolumeCommand.Collect;
    cluster.invariant =
        () -> assertThat(used().atMost(LIMIT)).as("within the limit").isEqualTo(used());
  }

  void run() {
    List<Long> files = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      long directory =
          cluster
              .<Attributes>askAndWait(
                  0,
                  r ->
                      new VolumeCommand.MakeDirectory(
                          FileId.ROOT_INODE, cluster.name(), 0777, Caller.ROOT, r))
              .orThrow()
              .inode();
      directories.add(directory);
      files.add(
          cluster
              .<Attributes>askAndWait(
                  directory,
                  r ->
                      new VolumeCommand.MakeNode(
                          directory, cluster.name(), FileType.REGULAR.bits(), 0, USER, r))
              .orThrow()
              .inode());
    }
    for (SimPartitionedVolume.Node node : cluster.nodes.reversed()) {
      assertThat(
              cluster
                  .<Boolean>askAndWait(
                      (long) node.id.number() << PartitionId.INODE_BITS,
                      r -> new VolumeCommand.SetQuota(ACCOUNT, LIMIT, r))
                  .orThrow())
          .isTrue();
    }
    cluster.injectFaultsFor(FAULTS_MILLIS);
    busy = WRITERS;
    IntStream.range(0, WRITERS).forEach(i -> new Writer(directories.get(i), files.get(i)).next());
    cluster.runUntil(() -> busy == 0 && cluster.now() > cluster.faultsEnd + EXPIRY_MILLIS);

    if (random.nextBoolean() && used().files() < LIMIT.files()) {
      chownRemainingBytes(cluster.any(directories), files);
    }
    fill(cluster.any(directories), cluster.any(files));

    assertThat(used()).as("all that there is").isEqualTo(LIMIT);
  }

  /** Consumes all remaining bytes through a chown, which the other partitions must learn of. */
  private void chownRemainingBytes(long directory, List<Long> files) {
    long gift =
        cluster
            .<Attributes>askAndWait(
                directory,
                r ->
                    new VolumeCommand.MakeNode(
                        directory, cluster.name(), FileType.REGULAR.bits(), 0, Caller.ROOT, r))
            .orThrow()
            .inode();
    truncate(gift, LIMIT.bytes() - used().bytes()).orThrow();
    cluster
        .<Attributes>askAndWait(
            gift,
            r -> new VolumeCommand.SetAttributes(gift, AttributeChange.NONE.withUid(USER.uid()), r))
        .orThrow();
    if (random.nextBoolean()) {
      cluster.<Done>askAndWait(gift, VolumeCommand.Sync::new).orThrow();
      cluster.node(gift).losePower();
    }
    long settled = cluster.now() + 1_000;
    cluster.runUntil(() -> cluster.now() > settled);
    files.forEach(file -> assertOverQuota(truncate(file, size(file) + 1)));
  }

  /** Includes the preallocated length. */
  private long size(long file) {
    NamespaceReader records = cluster.node(file).namespace();
    return records.quotas().chargedBytes(records.attributes(file).orThrow());
  }

  private Result<AttributesAndLayout> truncate(long file, long size) {
    return cluster.askAndWait(
        file, r -> VolumeCommandFixtures.beginTruncate(file, size, Optional.empty(), 0, r));
  }

  private static void assertOverQuota(Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EDQUOT));
  }

  private void fill(long directory, long file) {
    Amount left = LIMIT.minus(used());
    for (int i = 0; i < left.files(); i++) {
      cluster.<Attributes>askAndWait(directory, r -> fifo(directory, cluster.name(), r)).orThrow();
    }
    truncate(file, size(file) + left.bytes()).orThrow();
    for (long each : directories) {
      assertOverQuota(cluster.<Attributes>askAndWait(each, r -> fifo(each, cluster.name(), r)));
    }
  }

  private static VolumeCommand.MakeNode fifo(
      long directory, Name name, ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeNode(directory, name, FileType.FIFO.bits(), 0, USER, replyTo);
  }

  /** Sums the usage from the inodes, and checks it against the partitions' balances. */
  private Amount used() {
    Amount all = Amount.NONE;
    for (SimPartitionedVolume.Node node : cluster.nodes) {
      Amount here =
          node.disk.records.table(MetadataTableId.INODE).keySet().stream()
              .map(key -> node.namespace().attributes(ByteBuffer.wrap(key).getLong(16)).orThrow())
              .filter(a -> a.uid() == USER.uid())
              .map(a -> new Amount(node.namespace().quotas().chargedBytes(a), 1))
              .reduce(Amount.NONE, Amount::plus);
      if (node.namespace().quotas().areComplete()) {
        assertThat(node.namespace().quotas().balance(ACCOUNT).used()).as("counted").isEqualTo(here);
      }
      all = all.plus(here);
    }
    return all;
  }

  private final class Writer {
    private final long directory;
    private final long file;
    private final long id = random.nextLong();
    private final Deque<Name> made = new ArrayDeque<>();
    private long number;

    Writer(long directory, long file) {
      this.directory = directory;
      this.file = file;
    }

    void next() {
      if (cluster.now() > cluster.faultsEnd) {
        busy--;
      } else {
        cluster.after(random.nextInt(30), this::step);
      }
    }

    private void step() {
      int dice = random.nextInt(12);
      if (dice < 3) {
        Name name = cluster.name();
        made.add(name);
        cluster.<Attributes>ask(directory, r -> fifo(directory, name, r), result -> next());
      } else if (dice < 5 && !made.isEmpty()) {
        Name name = made.remove();
        cluster.<Done>ask(
            directory, r -> new VolumeCommand.Unlink(directory, name, r), result -> next());
      } else if (dice == 5) {
        long size = random.nextInt(200);
        cluster.<AttributesAndLayout>ask(
            file,
            r -> VolumeCommandFixtures.beginTruncate(file, size, Optional.empty(), 0, r),
            result -> next());
      } else if (dice == 6) {
        long end = random.nextInt(300);
        VolumeCommand.Writer writer = new VolumeCommand.Writer(file, 0, 1);
        cluster.<WriteQuotaVoucher>ask(
            file, r -> new VolumeCommand.Vouch(writer, end, 0, r, true), result -> next());
      } else if (dice < 10) {
        write();
      } else {
        defer();
      }
    }

    /** Creates and writes a file on an allowance, whose return may be lost. */
    private void defer() {
      long holder = random.nextLong();
      Amount wanted = new Amount(1 + random.nextInt(60), 1 + random.nextInt(2));
      InodeQuotaOwnership scope = new InodeQuotaOwnership(USER.uid(), USER.gid(), List.of());
      Runnable giveBack =
          () ->
              cluster.<Done>ask(
                  directory,
                  r -> new VolumeCommand.ReturnAllowances(holder, 1, r),
                  returned -> next());
      cluster.<Amount>ask(
          directory,
          r -> new VolumeCommand.Allow(holder, 1, directory, scope, wanted, r),
          given -> {
            if (!given.equals(Result.ok(wanted))
                && mutant != QuotaMutant.DEFERS_WITHOUT_ALLOWANCE) {
              giveBack.run();
              return;
            }
            cluster.<ReservedInodeRange>ask(
                directory,
                VolumeCommand.Reserve::new,
                numbers -> {
                  if (numbers
                      instanceof Result.Ok<ReservedInodeRange>(ReservedInodeRange reserved)) {
                    cluster.after(
                        random.nextInt(200), newFile(holder, reserved, wanted.bytes(), giveBack));
                  } else {
                    giveBack.run();
                  }
                });
          });
    }

    private Runnable newFile(long holder, ReservedInodeRange reserved, long bytes, Runnable then) {
      long inode = reserved.first();
      FileTime at = reserved.at();
      List<BufferedMetadataChange> changes =
          List.of(
              new BufferedMetadataChange.Make(
                  at,
                  directory,
                  cluster.name(),
                  inode,
                  FileType.REGULAR.bits(),
                  0,
                  USER,
                  Optional.of(SimPartitionProcess.XLOCS),
                  Optional.empty()),
              new BufferedMetadataChange.Vouch(at, new VolumeCommand.Writer(inode, id, 1), bytes),
              new BufferedMetadataChange.ReportSize(
                  at, inode, 0, random.nextLong(bytes + 1), at, false, Optional.empty()));
      return () -> flush(holder, changes, then);
    }

    private void flush(long holder, List<BufferedMetadataChange> changes, Runnable then) {
      cluster.<WriteBackBatchAck>ask(
          directory,
          r ->
              new VolumeCommand.HandOver(
                  holder,
                  1,
                  changes,
                  List.of(),
                  SimActorRefs.session("mount"),
                  r,
                  Optional.empty()),
          taken -> {
            if (taken instanceof Result.Ok<WriteBackBatchAck>) {
              then.run();
            } else {
              flush(holder, changes, then);
            }
          });
    }

    /** Writes under a voucher. A power failure may lose the voucher, and the writes with it. */
    private void write() {
      long end =
          cluster.node(file).namespace().attributes(file).orThrow().sizeBytes()
              + 1
              + random.nextInt(150);
      long incarnation = cluster.node(file).process.incarnation.number();
      VolumeCommand.Writer asking = new VolumeCommand.Writer(file, id, ++number);
      long spare = random.nextInt(300);
      cluster.<WriteQuotaVoucher>ask(
          file,
          r -> new VolumeCommand.Vouch(asking, end, spare, r, false),
          given -> {
            if (given instanceof Result.Ok<WriteQuotaVoucher>(WriteQuotaVoucher voucher)) {
              report(voucher, end + random.nextLong(voucher.reachBytes() - end + 1), incarnation);
            } else {
              next();
            }
          });
    }

    private void report(WriteQuotaVoucher voucher, long size, long incarnation) {
      RequestAttemptContext attempt =
          new RequestAttemptContext(
              new OperationId(new UUID(id, id), 0, ++number),
              false,
              incarnation,
              0,
              Optional.of(MetadataDurability.INTERVAL),
              0,
              false,
              Optional.empty(),
              List.of());
      VolumeCommand.Writer returning = new VolumeCommand.Writer(file, id, number);
      cluster.<Attributes>ask(
          file,
          r ->
              new VolumeCommand.Once(
                  attempt,
                  VolumeCommandFixtures.reportSize(
                      file, voucher.truncateEpoch(), size, FileTime.EPOCH, false, r)),
          reported -> {
            if (reported instanceof Result.Ok<Attributes>) {
              cluster.<Done>ask(
                  file,
                  r -> new VolumeCommand.ReturnVoucher(returning, size, r),
                  returned -> next());
            } else {
              cluster.after(
                  random.nextInt(50),
                  () -> {
                    if (cluster.node(file).process.incarnation.number() == incarnation
                        && cluster.node(file).namespace().attributes(file).orThrow().truncateEpoch()
                            == voucher.truncateEpoch()) {
                      report(voucher, size, incarnation);
                    } else {
                      next();
                    }
                  });
            }
          });
    }
  }
}
