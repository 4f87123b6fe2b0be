package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.fs.MemoryJournalStore;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the requests of a mount that writes, lists and reads many small files, and checks what it
 * sees while another mount changes them. The client and the MRC are real; the OSD is a map.
 */
final class SmallFileRequestCountTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final int FILES = 40;
  private static final int SIZE = 1_000;
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));
  private static final ClusterView VIEW =
      new ClusterView(
          ViewVersion.NONE,
          List.of(),
          List.of(),
          Optional.empty(),
          ProtocolVersions.NEWEST,
          List.of());

  private final SimTimer events = new SimTimer(new SplittableRandom(1));
  private final SimMrc server =
      new SimMrc(
          events,
          new VolumePolicy(STRIPING, 0755, 0, 0),
          (inode, replicas) -> Result.ok(XLOCS),
          EnumSet.allOf(io.troupe.mrc.delegation.DelegationSafetyRule.class),
          new SimMrc.Cluster() {
            @Override
            public void tellReplica(OsdId osd, FileId file, ReplicaCommand delete) {}
          });
  private final Map<Long, MemorySegment> objects = new HashMap<>();
  private final Mount other = new Mount("other");
  private final Mount reader = new Mount("reader");
  private long directory;

  private final class Mount extends StubClusterRpcClient implements ObjectIo, OuterCache {
    final List<Class<?>> requests = new ArrayList<>();
    final VolumeFileSystem fs;
    int frames;
    int syncs;
    boolean isAudited;

    Mount(String name) {
      RetryExecutor retry = new RetryExecutor(events, Duration.ofSeconds(30));
      fs =
          new VolumeFileSystem(
              SimMrc.PARTITION.volume(),
              this,
              new MetadataRpcClient(this, retry, MetadataDurability.INTERVAL),
              new StripedIo(
                  ThrottledObjectIoFixtures.create(
                      new BatchingObjectIo(this, () -> true, events), retry)),
              retry,
              SimActorRefs.session(name, event -> events.within(1, () -> onSessionEvent(event))),
              events,
              new WriteMemoryBudget(32 << 20, retry.limit(), events));
    }

    private void onSessionEvent(SessionEvent event) {
      fs.heard(event);
    }

    @Override
    public boolean has(VolumeId volume, VolumeFeature feature) {
      return isAudited && feature == VolumeFeature.AUDIT;
    }

    long count(Class<?> request) {
      return requests.stream().filter(request::equals).count();
    }

    @Override
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      CompletableFuture<Result<T>> answer = new CompletableFuture<>();
      VolumeCommand asked =
          command.apply(SimActorRefs.to(result -> events.within(1, () -> answer.complete(result))));
      requests.add(
          switch (asked) {
            case VolumeCommand.Once c -> c.command().getClass();
            case VolumeCommand.Held c -> c.read().getClass();
            default -> asked.getClass();
          });
      events.within(1, () -> server.ask((VolumeCommand.Asked) asked));
      return answer;
    }

    @Override
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
      CompletableFuture<Result<T>> answer = new CompletableFuture<>();
      syncs++;
      ((ReplicaCommand.Sync) command.apply(SimActorRefs.to(answer::complete)))
          .replyTo()
          .tell(Result.ok(new DataSyncReply(1, 1, false)));
      return answer;
    }

    @Override
    public CompletionStage<Result<ObjectIoResult>> transfer(
        OsdId osd, ObjectRequest request, MemorySegment memory, Duration patience) {
      frames++;
      CompletableFuture<Result<ObjectIoResult>> answer = new CompletableFuture<>();
      events.within(
          1,
          () ->
              answer.complete(
                  Result.ok(new ObjectIoResult.Transferred(execute(request, memory), 1))));
      return answer;
    }

    @Override
    public ClusterView view() {
      return VIEW;
    }

    @Override
    public CompletionStage<Void> recalled(List<Long> subjects, boolean changed) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> lost(int partition) {
      return CompletableFuture.completedFuture(null);
    }
  }

  private int execute(ObjectRequest request, MemorySegment memory) {
    if (request.kind() == ObjectRequest.Kind.BATCH) {
      MemorySegment reply =
          SmallIoBatchCodec.encodeReply(
              SmallIoBatchCodec.decode(request, SmallIoBatchCodec.payloadOf(memory))
                  .members()
                  .stream()
                  .map(m -> Optional.of(serve(m)))
                  .toList());
      memory.copyFrom(reply);
      return (int) reply.byteSize();
    }
    if (request.kind() == ObjectRequest.Kind.READ) {
      memory.copyFrom(object(request));
    } else {
      object(request).copyFrom(memory);
    }
    return request.lengthBytes();
  }

  private SmallIoBatchCodec.MemberResult serve(SmallIoBatchCodec.Member member) {
    MemorySegment object = object(member.request());
    if (member.isWrite()) {
      object.copyFrom(member.memory());
    }
    return new SmallIoBatchCodec.MemberResult(
        new ObjectIoResult.Transferred(0, 1), member.isWrite() ? MemorySegment.NULL : object);
  }

  private MemorySegment object(ObjectRequest request) {
    return objects.computeIfAbsent(
        request.file().inode(), inode -> MemorySegment.ofArray(new byte[SIZE]));
  }

  private <T> Result<T> result(CompletionStage<Result<T>> call) {
    CompletableFuture<Result<T>> future = call.toCompletableFuture();
    events.runUntil(future::isDone, Duration.ofMinutes(1));
    return future.join();
  }

  private <T> T done(CompletionStage<Result<T>> call) {
    return result(call).orThrow();
  }

  private void advanceTime(Duration time) {
    CompletableFuture<Result<Done>> over = new CompletableFuture<>();
    events.after(time, () -> over.complete(Result.ok(Done.DONE)));
    done(over);
  }

  private void create(Mount mount, String name) {
    OpenedFile file =
        done(mount.fs.create(directory, Name.of(name), 0644, Caller.ROOT, true, false));
    write(mount, file.handle(), (int) file.attributes().inode());
    done(mount.fs.release(file.handle()));
  }

  private void write(Mount mount, long handle, int value) {
    done(
        mount.fs.write(handle, 0, MemorySegment.ofArray(new byte[SIZE]).fill((byte) value), false));
  }

  private void overwrite(Mount mount, long inode, int value) {
    long handle = open(mount, inode);
    write(mount, handle, value);
    done(mount.fs.release(handle));
  }

  private long open(Mount mount, long inode) {
    return done(mount.fs.open(inode, false)).handle();
  }

  private byte[] read(long handle) {
    byte[] bytes = new byte[4096];
    return Arrays.copyOf(bytes, done(reader.fs.read(handle, 0, MemorySegment.ofArray(bytes))));
  }

  private byte[] readFile(long inode) {
    long handle = open(reader, inode);
    byte[] bytes = read(handle);
    done(reader.fs.release(handle));
    return bytes;
  }

  /** As the kernel does: in small pages, until one is empty. */
  private List<DirectoryEntry> list() {
    List<DirectoryEntry> all = new ArrayList<>();
    for (long cookie = 0; ; cookie = all.getLast().cookie()) {
      DirectoryPage page = done(reader.fs.readDirectory(directory, cookie, 15));
      assertThat(page.entries()).hasSizeLessThanOrEqualTo(15);
      if (!all.addAll(page.entries())) {
        return all;
      }
    }
  }

  private List<Long> inodes() {
    return list().stream().map(e -> e.attributes().inode()).toList();
  }

  /** Reads the first two files, after which all others are open and prefetched. */
  private List<Long> beginScan() {
    List<Long> files = inodes();
    readFile(files.get(0));
    readFile(files.get(1));
    return files;
  }

  @BeforeEach
  void fillTheDirectory() {
    server.start();
    directory = done(other.fs.makeDirectory(ROOT, Name.of("d"), 0755, Caller.ROOT)).inode();
    for (int i = 0; i < FILES; i++) {
      create(other, "f" + i);
    }
    reader.fs.offerDelegations();
    reader.fs.delegations().takeFor(reader);
    done(reader.fs.getAttributes(ROOT));
    advanceTime(Duration.ofSeconds(1));
  }

  @Test
  void aHundredNewFilesTakeAFewFramesAndNoSync() {
    reader.fs.keepBacklogsIn(new InMemoryBacklogStore(4096), true);
    reader.fs.keepWritesIn(new MemoryJournalStore(), true);
    list();
    for (int i = 0; i < 20; i++) { // write-back begins after some changes in a row
      create(reader, "first" + i);
    }
    advanceTime(Duration.ofMillis(200));
    reader.frames = 0;
    reader.syncs = 0;

    for (int i = 0; i < 100; i++) {
      create(reader, "new" + i);
    }
    advanceTime(Duration.ofMillis(200)); // longer than the backlog's flush delay

    assertThat(reader.frames).isBetween(1, 5);
    assertThat(reader.syncs).isZero();
    assertThat(inodes())
        .hasSize(FILES + 120)
        .allSatisfy(
            inode ->
                assertThat(
                        Objects.requireNonNull(objects.get(inode)).toArray(ValueLayout.JAVA_BYTE))
                    .containsOnly(inode.byteValue()));
  }

  @Test
  void theNextInodeNumbersAreReservedBeforeTheyAreNeeded() {
    reader.fs.keepBacklogsIn(new InMemoryBacklogStore(4096), true);
    list();
    for (int i = 0; i < 100; i++) {
      create(reader, "first" + i);
    }

    assertThat(reader.count(VolumeCommand.Reserve.class)).isEqualTo(2);
    for (int i = 0; i < 50; i++) {
      create(reader, "second" + i);
    }
    assertThat(inodes()).hasSize(FILES + 150).doesNotHaveDuplicates();
  }

  @Test
  void aMountListsItsOwnDirectoryAsTheMrcWould() {
    reader.fs.keepBacklogsIn(new InMemoryBacklogStore(4096), true);
    directory = done(reader.fs.makeDirectory(ROOT, Name.of("own"), 0755, Caller.ROOT)).inode();
    for (int i = 0; i < FILES; i++) {
      create(reader, "f" + i);
    }
    done(reader.fs.unlink(directory, Name.of("f20")));
    done(reader.fs.rename(directory, Name.of("f30"), directory, Name.of("g"), RenameMode.REPLACE));

    List<DirectoryEntry> own = list();

    assertThat(reader.count(VolumeCommand.ReadDirectory.class)).isZero();
    assertThat(done(reader.fs.readDirectory(directory, 0, 1)).parent()).isEqualTo(ROOT);
    assertThat(own)
        .hasSize(FILES - 1)
        .isEqualTo(done(other.fs.readDirectory(directory, 0, 100)).entries());
    create(other, "foreign");
    assertThat(list()).hasSize(FILES);
  }

  @Test
  void listingADirectoryTwiceIsOneRequest() {
    List<DirectoryEntry> first = list();

    assertThat(list()).hasSize(FILES).isEqualTo(first);
    assertThat(reader.count(VolumeCommand.ReadDirectory.class)).isOne();
  }

  @Test
  void aListingShowsTheChangesOfBothMounts() {
    list();

    done(reader.fs.unlink(directory, Name.of("f0")));
    assertThat(list()).hasSize(FILES - 1);
    assertThat(reader.count(VolumeCommand.ReadDirectory.class)).as("after an own unlink").isOne();

    create(reader, "own");
    assertThat(list()).hasSize(FILES);

    assertThat(result(reader.fs.lookup(directory, Name.of("new"))))
        .isInstanceOf(Result.Failed.class);
    create(other, "new");
    assertThat(result(reader.fs.lookup(directory, Name.of("new")))).isInstanceOf(Result.Ok.class);
    assertThat(list()).hasSize(FILES + 1);
  }

  @Test
  void aListingShowsTheNewParentOfAMovedDirectory() {
    long parent = done(reader.fs.makeDirectory(ROOT, Name.of("p"), 0755, Caller.ROOT)).inode();
    done(reader.fs.lookup(ROOT, Name.of("d")));
    list();

    done(reader.fs.rename(ROOT, Name.of("d"), parent, Name.of("d"), RenameMode.REPLACE));

    assertThat(done(reader.fs.readDirectory(directory, 0, 1)).parent()).isEqualTo(parent);
  }

  @Test
  void onlyARepeatedMissInAListedDirectoryAsksTheMrc() {
    list();

    for (int lookups : List.of(0, 1, 1)) {
      assertThat(result(reader.fs.lookup(directory, Name.of("no"))))
          .isInstanceOf(Result.Failed.class);
      assertThat(reader.count(VolumeCommand.Lookup.class)).isEqualTo(lookups);
    }
  }

  @Test
  void aMissThatIsRepeatedOnlyAfterSecondsDoesNotAskTheMrc() {
    list();

    for (int i = 0; i < 3; i++) {
      assertThat(result(reader.fs.lookup(directory, Name.of("no"))))
          .isInstanceOf(Result.Failed.class);
      advanceTime(Duration.ofSeconds(2));
    }

    assertThat(reader.count(VolumeCommand.Lookup.class)).isZero();
  }

  @Test
  void readingAllFilesTakesTwoOpensAndTwoFrames() {
    for (long inode : inodes()) {
      assertThat(readFile(inode)).hasSize(SIZE).containsOnly((byte) inode);
    }

    assertThat(reader.count(VolumeCommand.OpenFile.class)).isOne();
    assertThat(reader.count(VolumeCommand.OpenFiles.class)).isOne();
    assertThat(reader.frames).isEqualTo(2);
  }

  /** Nests directories of files below the first one, and has the reader list them all. */
  private List<Long> nestedDirectories(int count) {
    List<Long> nested = new ArrayList<>(List.of(directory));
    while (nested.size() < count) {
      directory =
          done(other.fs.makeDirectory(directory, Name.of("sub"), 0755, Caller.ROOT)).inode();
      nested.add(directory);
      for (int i = 0; i < FILES; i++) {
        create(other, "f" + i);
      }
    }
    nested.forEach(this::enter);
    return nested;
  }

  /** Lists a directory, and returns its regular files. */
  private List<Long> enter(long inode) {
    directory = inode;
    return list().stream()
        .map(DirectoryEntry::attributes)
        .filter(Attributes::isRegular)
        .map(Attributes::inode)
        .toList();
  }

  @Test
  void aRecursiveScanDoesNotWaitInTheNextDirectory() {
    List<Long> nested = nestedDirectories(6);
    nested.subList(0, 5).forEach(inode -> enter(inode).forEach(this::readFile));
    advanceTime(Duration.ofMillis(10));
    reader.requests.clear();
    reader.frames = 0;

    for (long inode : enter(nested.getLast())) {
      assertThat(readFile(inode)).hasSize(SIZE).containsOnly((byte) inode);
    }

    assertThat(reader.requests)
        .doesNotContain(VolumeCommand.OpenFile.class, VolumeCommand.OpenFiles.class);
    assertThat(reader.frames).isZero();
  }

  @Test
  void aScanThatDescendsBeforeItReadsFindsTheContentReady() {
    List<Long> nested = nestedDirectories(7);
    nested.subList(0, 5).forEach(inode -> enter(inode).forEach(this::readFile));
    advanceTime(Duration.ofMillis(10));
    enter(nested.get(5));
    advanceTime(Duration.ofMillis(10));
    reader.frames = 0;

    for (long inode : enter(nested.getLast())) {
      assertThat(readFile(inode)).hasSize(SIZE).containsOnly((byte) inode);
    }

    assertThat(reader.frames).isZero();
  }

  @Test
  void changesWaitWhileBacklogIsFull() {
    reader.fs.keepBacklogsIn(new InMemoryBacklogStore(1 << 20), true);
    directory = done(reader.fs.makeDirectory(ROOT, Name.of("own"), 0755, Caller.ROOT)).inode();
    for (int i = 0; i < 20; i++) {
      create(reader, "first" + i);
    }
    long inode = done(reader.fs.lookup(directory, Name.of("first19"))).inode();
    advanceTime(Duration.ofMillis(500));
    reader.requests.clear();

    for (int i = 0; i < 1_500; i++) { // no simulated time passes while changes are deferred
      done(reader.fs.link(inode, directory, Name.of("link" + i)));
    }

    assertThat(reader.requests).doesNotContain(VolumeCommand.Link.class);
    assertThat(done(other.fs.getAttributes(inode)).nlink()).isEqualTo(1_501);
  }

  @Test
  void aWalkThatOnlyListsOpensNothingAfterAScan() {
    List<Long> nested = nestedDirectories(6);
    nested.forEach(inode -> enter(inode).forEach(this::readFile));
    advanceTime(Duration.ofSeconds(3));
    reader.requests.clear();

    nested.forEach(this::enter);

    assertThat(reader.count(VolumeCommand.OpenFiles.class)).isZero();
  }

  @Test
  void anAclThatEqualsAModeKeepsWriteBack() {
    beginWriteBack();
    long copy =
        done(reader.fs.makeDirectory(directory, Name.of("copy"), 02700, Caller.ROOT)).inode();
    reader.requests.clear();

    done(reader.fs.setXattr(copy, Acl.ACCESS, Acl.ofMode(0751).encode(), XattrMode.SET));
    done(reader.fs.removeXattr(copy, Acl.DEFAULT));
    assertThat(done(reader.fs.listXattrs(copy))).isEmpty();

    assertThat(reader.requests).isEmpty();
    assertThat(done(other.fs.lookup(directory, Name.of("copy"))).mode() & 07777).isEqualTo(02751);
  }

  @Test
  void anAclThatEqualsAModeReplacesAStoredAcl() {
    beginWriteBack();
    long file = done(reader.fs.lookup(directory, Name.of("first19"))).inode();
    List<Acl.Entry> withMask = new ArrayList<>(Acl.ofMode(0660).entries());
    withMask.add(2, new Acl.Entry(0x10, 4, 0));
    done(reader.fs.setXattr(file, Acl.ACCESS, new Acl(withMask).encode(), XattrMode.REPLACE));
    done(reader.fs.link(file, directory, Name.of("claims it again")));
    assertThat(done(reader.fs.listXattrs(file))).containsExactly(Acl.ACCESS);

    done(reader.fs.setXattr(file, Acl.ACCESS, Acl.ofMode(0600).encode(), XattrMode.SET));

    assertThat(done(other.fs.listXattrs(file))).isEmpty();
    assertThat(done(other.fs.getAttributes(file)).mode() & 07777).isEqualTo(0600);
  }

  @Test
  void anFsyncOfADirectoryAsksTheMrcOnlyAfterAnUnbufferedChange() {
    beginWriteBack();
    long file = done(reader.fs.lookup(directory, Name.of("first19"))).inode();
    reader.requests.clear();
    done(reader.fs.fsyncDirectory(directory));
    assertThat(reader.requests).isEmpty();

    done(reader.fs.setXattr(file, Name.of("trusted.a"), new byte[1], XattrMode.SET));
    done(reader.fs.fsyncDirectory(directory));
    assertThat(reader.count(VolumeCommand.Sync.class)).isOne();

    done(reader.fs.unlink(directory, Name.of("first18")));
    done(other.fs.makeDirectory(directory, Name.of("foreign"), 0755, Caller.ROOT));
    done(reader.fs.getAttributes(directory));
    reader.requests.clear();
    done(reader.fs.fsyncDirectory(directory));
    assertThat(reader.count(VolumeCommand.Sync.class)).isOne();
  }

  private void beginWriteBack() {
    reader.fs.keepBacklogsIn(new InMemoryBacklogStore(4096), true);
    reader.fs.keepWritesIn(new MemoryJournalStore(), true);
    list();
    for (int i = 0; i < 20; i++) {
      create(reader, "first" + i);
    }
    advanceTime(Duration.ofMillis(500));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anFsyncWithoutASizeMarkFlushesTheBacklogAndTheSizeInOneRequest(boolean isAudited) {
    beginWriteBack();
    OpenedFile file =
        done(reader.fs.create(directory, Name.of("journal"), 0644, Caller.ROOT, true, false));
    write(reader, file.handle(), 1);
    // Both an audit log and a change after the create rule out a size mark.
    reader.isAudited = isAudited;
    if (!isAudited) {
      done(reader.fs.unlink(directory, Name.of("first18")));
    }
    reader.requests.clear();

    done(reader.fs.fsync(file.handle()));
    done(reader.fs.unlink(directory, Name.of("first19")));
    done(reader.fs.fsyncDirectory(directory));

    assertThat(reader.count(VolumeCommand.HandOver.class)).isEqualTo(2);
    assertThat(reader.requests)
        .doesNotContain(VolumeCommand.Durable.class, VolumeCommand.Sync.class);
    assertThat(done(other.fs.lookup(directory, Name.of("journal"))).sizeBytes()).isEqualTo(SIZE);
  }

  @Test
  void opensWithoutReadsFetchNothing() {
    inodes().forEach(inode -> done(reader.fs.release(open(reader, inode))));

    assertThat(reader.frames).isZero();
  }

  @Test
  void writesOfAnotherMountReplacePrefetchedContent() {
    List<Long> files = beginScan();
    long openBefore = open(reader, files.get(2));

    overwrite(other, files.get(2), -1);
    overwrite(other, files.get(3), -2);

    assertThat(read(openBefore)).containsOnly(-1);
    assertThat(readFile(files.get(3))).containsOnly(-2);
  }

  @Test
  void prefetchedContentIsOfferedForThePageCacheOnlyWhileItIsCurrent() {
    long inode = beginScan().get(2);
    long handle = open(reader, inode);
    assertThat(reader.fs.prefetched(handle).orElseThrow().toArray(ValueLayout.JAVA_BYTE))
        .hasSize(SIZE)
        .containsOnly((byte) inode);

    overwrite(other, inode, -1);

    assertThat(reader.fs.prefetched(handle)).isEmpty();
  }

  @Test
  void ownWritesReplacePrefetchedContent() {
    List<Long> files = beginScan();
    long handle = open(reader, files.get(2));
    write(reader, handle, -1);
    assertThat(read(handle)).containsOnly(-1);

    write(reader, handle, -2); // it is the exclusive writer now, and reports nothing

    assertThat(read(handle)).containsOnly(-2);
  }

  @Test
  void aFileThatAnotherMountUnlinksLivesUntilItIsClosed() {
    long inode = beginScan().get(2);
    Name name = list().get(2).name();
    long handle = open(reader, inode);

    done(other.fs.unlink(directory, name));
    advanceTime(Duration.ofSeconds(5));

    assertThat(done(reader.fs.getAttributes(inode)).nlink()).isZero();
    assertThat(read(handle)).containsOnly((byte) inode);
    done(reader.fs.release(handle));
    advanceTime(Duration.ofSeconds(1));
    assertThat(server.exists(inode)).isFalse();
  }

  @Test
  void unusedSpeculativeOpensAreClosed() {
    long inode = beginScan().get(2);
    done(other.fs.unlink(directory, list().get(2).name()));
    assertThat(server.namespace.isOrphan(inode)).isTrue();

    advanceTime(Duration.ofSeconds(3));

    assertThat(server.exists(inode)).isFalse();
  }
}
