package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A partition on a real store without a page cache, whose loads the test runs. */
class CacheMissTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(7, 7)), 0);
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name COLD = Name.of("f1000");

  @TempDir Path dir;
  private final SimEventLoop loop = new SimEventLoop(new Random(1));
  private final Deque<Runnable> loads = new ArrayDeque<>();
  private Store store;
  private MetadataPartitionServer server;
  private long coldInode;
  private boolean failsLoads;

  @BeforeEach
  void startCold() throws IOException {
    start(Store.open(dir.resolve("first"), StoreOptions.small()));
    this.<Done>complete(r -> new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, r));
    for (int i = 0; i < 2_000; i++) {
      Name name = Name.of("f" + i);
      long inode =
          this.<Attributes>complete(
                  r ->
                      new VolumeCommand.MakeNode(
                          ROOT, name, FileType.REGULAR.bits(), 0, Caller.ROOT, r))
              .inode();
      coldInode = name.equals(COLD) ? inode : coldInode;
    }
    restartCold("cold");
    complete(CacheMissTest::changeRoot);
  }

  private void restartCold(String name) throws IOException {
    store.checkpoint(dir.resolve(name));
    store.close();
    start(
        Store.open(
            withoutPageCache(Disk.class, LocalDirectoryDisk.in(dir.resolve(name))),
            StoreOptions.small()));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static <T> T withoutPageCache(Class<T> type, T real) {
    return type.cast(
        java.lang.reflect.Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              Object result =
                  method.getName().equals("readCached")
                      ? (Object) false
                      : method.invoke(real, arguments);
              return result instanceof DiskFile file
                  ? withoutPageCache(DiskFile.class, file)
                  : result;
            }));
  }

  private void start(Store opened) {
    store = opened;
    server =
        new SimPartitionProcess(
            loop,
            SimPartitionProcess.Setup.withoutOsds(PARTITION, 256, DirectoryPlacement.WITH_PARENT),
            new LsmMetadataReader(opened, PARTITION)) {
          @Override
          public void commit(MetadataBatchEvent event) {
            WriteBatch batch = new WriteBatch();
            for (RecordChange c : event.changes()) {
              Index index = opened.index(c.index());
              c.value()
                  .ifPresentOrElse(
                      v -> batch.put(index, c.key(), v), () -> batch.delete(index, c.key()));
            }
            opened.commitAndWait(batch, Durability.OS);
            schedule(Duration.ZERO, server.batches()::committed);
          }

          @Override
          public void load(Runnable read, Consumer<Boolean> then) {
            loads.add(
                () -> {
                  if (!failsLoads) {
                    read.run();
                  }
                  then.accept(!failsLoads);
                });
          }
        }.server;
    server.batches().recovered(0);
  }

  private static VolumeCommand.Asked changeRoot(ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.MakeNode(
        ROOT, Name.of("hot"), FileType.FIFO.bits(), 0, Caller.ROOT, replyTo);
  }

  private <T> List<Result<T>> send(Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    List<Result<T>> replies = new ArrayList<>();
    server.handle(command.apply(SimActorRefs.to(replies::add)));
    return replies;
  }

  private <T> Result<T> await(List<Result<T>> replies) {
    while (replies.isEmpty()) {
      if (loads.isEmpty()) {
        assertThat(loop.step()).isTrue();
      } else {
        loads.removeLast().run();
      }
    }
    assertThat(replies).hasSize(1);
    return replies.getFirst();
  }

  private <T> T complete(Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    return await(send(command)).orThrow();
  }

  @Test
  void requestsThatMissDelayNoOthers() {
    var stat = this.<Attributes>send(r -> new VolumeCommand.GetAttributes(coldInode, r));
    var lookup = this.<Attributes>send(r -> new VolumeCommand.Lookup(ROOT, COLD, r));
    var list = this.<DirectoryPage>send(r -> new VolumeCommand.ReadDirectory(ROOT, 0, 500, r));
    var open =
        this.<AttributesAndLayout>send(
            r -> new VolumeCommand.OpenFile(coldInode, SimActorRefs.to(event -> {}), r, true));
    var link =
        this.<Attributes>send(r -> new VolumeCommand.Link(coldInode, ROOT, Name.of("link"), r));

    assertThat(loads).hasSize(5);
    assertThat(this.<Attributes>send(r -> new VolumeCommand.GetAttributes(ROOT, r))).hasSize(1);
    assertThat(send(CacheMissTest::changeRoot)).hasSize(1);

    assertThat(await(link).orThrow().nlink()).isEqualTo(2);
    assertThat(await(stat).orThrow().inode()).isEqualTo(coldInode);
    assertThat(await(lookup).orThrow().inode()).isEqualTo(coldInode);
    assertThat(await(list).orThrow().entries()).hasSize(500);
    await(open).orThrow();
    assertThat(server.opens().openCount(coldInode)).isEqualTo(1);
  }

  @Test
  void aDelayedReadSeesTheChangesThatOvertookIt() {
    var stat = this.<Attributes>send(r -> new VolumeCommand.GetAttributes(coldInode, r));
    Runnable slowLoad = loads.remove();

    this.<Attributes>complete(r -> new VolumeCommand.Link(coldInode, ROOT, Name.of("link"), r));
    slowLoad.run();

    assertThat(await(stat).orThrow().nlink()).isEqualTo(2);
  }

  @Test
  void afterAFailedLoadTheRequestReadsTheDiskItself() {
    failsLoads = true;
    var lookup = this.<Attributes>send(r -> new VolumeCommand.Lookup(ROOT, COLD, r));

    loads.remove().run();

    assertThat(lookup).hasSize(1);
  }

  @Test
  void anUnorderedInternalChangeThatMissesDelaysNoOthers() {
    var ended = this.<Attributes>send(r -> new VolumeCommand.EndTruncate(coldInode, 0, r));

    assertThat(loads).hasSize(1);
    assertThat(send(CacheMissTest::changeRoot)).hasSize(1);
    await(ended).orThrow();
  }

  @Test
  void anOrderedChangeThatMissesKeepsItsPlaceAndDelaysNoRead() {
    List<Result<Attributes>> replies = new ArrayList<>();
    server.change(QueuedMetadataChange.reclaiming(n -> n.endTruncate(coldInode, 0), replies::add));
    var later = send(CacheMissTest::changeRoot);

    assertThat(later).isEmpty();
    assertThat(server.batches().inFlightBatch()).as("holders do not expire").isPresent();
    assertThat(this.<Attributes>send(r -> new VolumeCommand.GetAttributes(ROOT, r))).hasSize(1);
    await(later);
    assertThat(replies).hasSize(1);
  }

  @Test
  void aReadThatMissesDoesNotKeepHoldersFromExpiring() {
    this.<Attributes>send(r -> new VolumeCommand.GetAttributes(coldInode, r));

    assertThat(loads).hasSize(1);
    assertThat(server.batches().inFlightBatch()).isEmpty();
  }

  @Test
  void aMissWhileABatchIsStartedDoesNotRepeatTheRequest() throws IOException {
    restartCold("again");

    var replies =
        this.<Attributes>send(r -> new VolumeCommand.Link(coldInode, ROOT, Name.of("link"), r));
    await(replies).orThrow();
    this.<Done>complete(VolumeCommand.Sync::new);

    assertThat(loads).isEmpty();
    assertThat(replies).hasSize(1);
  }
}
