package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * An in-memory model of a cluster with one file: its metadata at the MRC, and its objects on OSDs
 * that distinguish durable from volatile data. Messages are delayed, and requests or replies may be
 * lost.
 */
class FakeSingleFileCluster extends StubClusterRpcClient implements ObjectIo {
  static final long INODE = 9;
  static final StripingPolicy STRIPING = new StripingPolicy(4096, 3);

  private static final FileTime CREATION_TIME = new FileTime(10, 0);

  /** The timeout of one request to the Volume. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  /** The requests that were sent to the Volume, in order. */
  final List<VolumeCommand> requests = new ArrayList<>();

  SiteTopology topology = SiteTopology.NONE;

  private final Map<OperationId, CompletionStage<? extends Result<?>>> replyCache = new HashMap<>();

  private static final ActorRef<?> NOBODY = TestInbox.create().getRef();

  final SimTimer sim;
  final List<Osd> osds = new ArrayList<>();
  ReplicaLocationList xlocs;

  /** How far the MRC's clock is ahead of the client's. */
  Duration clockAhead = Duration.ZERO;

  int lossPercent;

  int busyPercent;

  /** All disks hang until this time, although the nodes stay alive. */
  private long stalledUntilNanos;

  /** The view of the last object request. */
  int viewVersion;

  /** Whether a change of the MRC is on its disk when it is acknowledged. */
  MetadataDurability durability = MetadataDurability.ALWAYS;

  int mode = 0100644;
  long size;
  boolean hasOtherOpener;
  private long sizeOnDisk;
  int epoch;
  boolean unlinked;
  boolean deleted;
  int opens;

  /** Several clients have the file open. */
  boolean isShared;

  /** Whether the first byte was on a disk when the file was renamed last. */
  boolean renamedWhenDurable;

  private long incarnation = 1;

  /** The numbers of the close batches that this incarnation has applied. */
  private final Set<Long> closes = new HashSet<>();

  private long round;
  private FileTime mtime = CREATION_TIME;
  private Optional<PendingTruncate> pending = Optional.empty();

  /** Whether truncates at the OSDs wait in {@link #heldTruncates} until the test runs them. */
  boolean holdsTruncates;

  final List<Runnable> heldTruncates = new ArrayList<>();

  /** Delays the replies to open and setattr requests until it completes. */
  CompletableFuture<Done> opensAndSetsHeld = CompletableFuture.completedFuture(Done.DONE);

  /** The truncates that have begun. The set survives an MRC restart. */
  private final Set<OperationId> truncated = new HashSet<>();

  /** The File entity does one truncate at a time. */
  private CompletionStage<Result<AttributesAndLayout>> truncating;

  /** One file's objects on one OSD. */
  static final class Osd {
    final OsdId id;
    Map<Long, byte[]> objects = new HashMap<>();
    Map<Long, byte[]> durable = new HashMap<>();
    int epoch;
    long incarnation = 1;

    private AppendOffsetAllocator tail = new AppendOffsetAllocator(0);

    /** All requests fail. */
    boolean broken;

    Osd(OsdId id) {
      this.id = id;
    }

    void sync() {
      durable = copyOf(objects);
    }

    /** Simulates a reboot of the machine. */
    void restart() {
      objects = copyOf(durable);
      incarnation++;
      tail = new AppendOffsetAllocator(epoch);
    }

    /** Syncs and drops the in-memory state, as an idle replica does. */
    void passivate() {
      sync();
      tail = new AppendOffsetAllocator(epoch);
    }

    private long append(ObjectRequest r, ObjectRequest.Append a, byte[] object, MemorySegment m) {
      return tail.append(
          r,
          a,
          new AppendOffsetAllocator.Target<RuntimeException>() {
            @Override
            public int contentEnd(int from) {
              int end = object.length;
              while (end > from && object[end - 1] == 0) {
                end--;
              }
              return end;
            }

            @Override
            public boolean hasContent(int from, int length) {
              for (int i = from; i < from + length; i++) {
                if (object[i] != 0) {
                  return true;
                }
              }
              return false;
            }

            @Override
            public void write() {
              MemorySegment.ofArray(object)
                  .asSlice(r.offsetInObject(), r.lengthBytes())
                  .copyFrom(m);
            }
          });
    }

    void applyTruncate(int newEpoch, long sizeBytes) {
      if (newEpoch <= epoch) {
        return;
      }
      epoch = newEpoch;
      tail = new AppendOffsetAllocator(epoch);
      objects.replaceAll(
          (object, bytes) -> {
            long keep = sizeBytes - object * STRIPING.objectSizeBytes();
            byte[] cut = new byte[bytes.length];
            System.arraycopy(bytes, 0, cut, 0, (int) Math.max(0, Math.min(bytes.length, keep)));
            return cut;
          });
      sync();
    }

    private static Map<Long, byte[]> copyOf(Map<Long, byte[]> from) {
      Map<Long, byte[]> copy = new HashMap<>();
      from.forEach((object, bytes) -> copy.put(object, Arrays.copyOf(bytes, bytes.length)));
      return copy;
    }
  }

  /** The answers to lookups arrive when this is complete. */
  CompletableFuture<Done> lookupsHeld = CompletableFuture.completedFuture(Done.DONE);

  /** The DIR answers requests for its view when this is complete. */
  CompletableFuture<Done> viewsHeld = CompletableFuture.completedFuture(Done.DONE);

  FakeSingleFileCluster(SimTimer sim) {
    this.sim = sim;
    List<OsdId> ids = new ArrayList<>();
    for (int i = 0; i < STRIPING.width(); i++) {
      ids.add(new OsdId(new UUID(1, i)));
      osds.add(new Osd(ids.getLast()));
    }
    xlocs = new ReplicaLocationList(1, List.of(new ReplicaLocation(STRIPING, ids)));
    truncating = CompletableFuture.completedFuture(Result.ok(description()));
  }

  /** One more client, with a session of its own. */
  VolumeFileSystem client(RetryExecutor retry, MetadataDurability durability) {
    return VolumeFileSystemFixtures.create(
        new VolumeId(new UUID(0, 1)),
        this,
        new MetadataRpcClient(this, retry, durability),
        new StripedIo(ThrottledObjectIoFixtures.create(this, retry)),
        retry,
        TestInbox.<SessionEvent>create().getRef(),
        sim);
  }

  byte durableAt(long offset) {
    long object = STRIPING.objectOf(offset);
    byte[] bytes = osds.get(STRIPING.columnOf(object)).durable.get(object);
    return bytes == null ? 0 : bytes[STRIPING.offsetInObject(offset)];
  }

  /** Returns the current byte, whether or not it is durable. */
  byte byteAt(long offset) {
    long object = STRIPING.objectOf(offset);
    byte[] bytes = osds.get(STRIPING.columnOf(object)).objects.get(object);
    return bytes == null ? 0 : bytes[STRIPING.offsetInObject(offset)];
  }

  private Attributes attributes() {
    return new Attributes(INODE, mode, 1, 0, 0, 0, size, epoch, CREATION_TIME, mtime, mtime);
  }

  private PartitionServerIncarnation currentIncarnation() {
    return new PartitionServerIncarnation(new MasterEpoch(1), incarnation, 0)
        .toldAt(sim.instant().plus(clockAhead));
  }

  private AttributesAndLayout description() {
    return new AttributesAndLayout(attributes(), Optional.of(xlocs), pending);
  }

  long durableSize() {
    return durability == MetadataDurability.ALWAYS ? size : sizeOnDisk;
  }

  /** Simulates a power loss of the MRC's machine. */
  void losePower() {
    size = durableSize();
  }

  /** Drops the Volume's in-memory state. */
  void restartMrc() {
    closes.clear();
    incarnation++;
    round = 0;
    opens = 0;
    replyCache.clear();
  }

  void stallDisks(Duration time) {
    stalledUntilNanos = sim.nanos() + time.toNanos();
  }

  /** Returns the remaining duration of the stall, at most the limit. */
  private Duration remainingStall(Duration limit) {
    long nanos = Math.max(0, stalledUntilNanos - sim.nanos());
    return nanos < limit.toNanos() ? Duration.ofNanos(nanos) : limit;
  }

  private boolean areDisksStalled() {
    return sim.nanos() < stalledUntilNanos;
  }

  final boolean happens(int percent) {
    return sim.random.nextInt(100) < percent;
  }

  /** Executes a request after a delay and replies after another, unless a message is lost. */
  private <T> CompletionStage<Result<T>> later(Supplier<CompletionStage<Result<T>>> action) {
    return later(Errno.EIO, action);
  }

  private <T> CompletionStage<Result<T>> later(
      Errno unanswered, Supplier<CompletionStage<Result<T>>> action) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.soon(
        () -> {
          if (unanswered == Errno.EAGAIN && areDisksStalled()) { // a request to the MRC
            sim.after(
                ATTEMPT_TIMEOUT, () -> answer.complete(Result.failed(unanswered, "no answer")));
            return;
          }
          if (!happens(lossPercent)) {
            var unused = action.get().thenAccept(result -> sim.soon(() -> answer.complete(result)));
            return;
          }
          if (sim.random.nextBoolean()) {
            var unused = action.get();
          }
          sim.soon(() -> answer.complete(Result.failed(unanswered, "lost")));
        });
    return answer;
  }

  private static <T> CompletionStage<Result<T>> now(Result<T> result) {
    return CompletableFuture.completedFuture(result);
  }

  @SuppressWarnings("unchecked") // the reference never receives a message
  static <T> ActorRef<T> nobody() {
    return (ActorRef<T>) NOBODY;
  }

  @SuppressWarnings("unchecked") // each command is answered with what it asks for
  private static <T> CompletionStage<Result<T>> as(CompletionStage<? extends Result<?>> answer) {
    return (CompletionStage<Result<T>>) answer;
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    VolumeCommand c = command.apply(nobody());
    if (c
        instanceof VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.Repeatable r)) {
      requests.add(r);
      CompletionStage<Result<T>> answer =
          later(Errno.EAGAIN, () -> as(once(attempt.operation(), r)));
      return r instanceof VolumeCommand.OpenFile || r instanceof VolumeCommand.SetAttributes
          ? answer.thenCombine(opensAndSetsHeld, (result, over) -> result)
          : answer;
    }
    requests.add(c);
    CompletionStage<Result<T>> answer = later(Errno.EAGAIN, () -> as(volume(c)));
    return c instanceof VolumeCommand.Lookup
        ? answer.thenCombine(lookupsHeld, (result, over) -> result)
        : answer;
  }

  @Override
  public CompletionStage<ClusterView> refresh() {
    return viewsHeld.thenApply(answered -> view());
  }

  /** Returns the stored reply to a retried operation that has succeeded, as the Volume does. */
  private CompletionStage<? extends Result<?>> once(OperationId id, VolumeCommand command) {
    CompletionStage<? extends Result<?>> known = replyCache.get(id);
    if (known != null) {
      return known;
    }
    CompletionStage<? extends Result<?>> answer = volume(command);
    replyCache.put(id, answer);
    var unused =
        answer.thenAccept(
            result -> {
              if (result instanceof Result.Failed<?>) {
                replyCache.remove(id);
              }
            });
    return answer;
  }

  private CompletionStage<? extends Result<?>> volume(VolumeCommand command) {
    if (deleted) {
      return now(Result.failed(Errno.ENOENT, "deleted"));
    }
    return switch (command) {
      case VolumeCommand.CreateFile c -> {
        opens++;
        yield now(Result.ok(new CreateFileReply(description(), false)));
      }
      case VolumeCommand.OpenFile o -> {
        opens++;
        yield now(Result.ok(description()));
      }
      case VolumeCommand.CloseFiles c -> {
        if (c.incarnation().number() != incarnation) {
          yield now(Result.failed(Errno.ESTALE, "restarted"));
        }
        if (closes.add(c.number())) {
          opens = Math.max(0, opens - c.inodes().size());
        }
        if (unlinked && opens <= 0) {
          deleted = true;
        }
        yield now(Result.ok(Done.DONE));
      }
      case VolumeCommand.GetIncarnation g -> now(Result.ok(currentIncarnation()));
      case VolumeCommand.RenewSession r ->
          now(Result.ok(new SessionLease(currentIncarnation(), incarnation, 0, List.of(), false)));
      case VolumeCommand.Reopen r -> {
        if (r.incarnation().number() != incarnation) {
          yield now(Result.failed(Errno.ESTALE, "restarted"));
        }
        if (r.round() > round) {
          round = r.round();
          r.files().forEach(f -> opens = Math.max(opens, f.opens()));
        }
        yield now(Result.ok(Done.DONE));
      }
      case VolumeCommand.Describe d ->
          now(Result.ok(description().withNoOtherOpener(!hasOtherOpener)));
      case VolumeCommand.GetAttributes g -> now(Result.ok(attributes()));
      case VolumeCommand.GetUsage g ->
          now(Result.ok(new VolumeUsage(7, size, 0, List.of(), List.of(), List.of())));
      case VolumeCommand.ReportSize r -> {
        if (r.truncateEpoch() != epoch && pending.isPresent()) {
          var unused = truncating.thenCompose(before -> finishTruncate());
          yield now(Result.failed(Errno.EAGAIN, "a cut is pending"));
        }
        if (r.truncateEpoch() == epoch) {
          size = Math.max(size, r.sizeBytes());
          mtime = r.mtime();
        }
        if (r.clearPrivileges()) {
          mode &= ~06000;
        }
        yield now(Result.ok(attributes()));
      }
      case VolumeCommand.SetAttributes s -> {
        mode = s.change().clearPrivileges() ? mode & ~06000 : mode;
        s.change().mode().ifPresent(m -> mode = 0100000 | m);
        yield now(Result.ok(attributes()));
      }
      case VolumeCommand.Durable d -> {
        var done = volume(d.change());
        sizeOnDisk = size;
        yield done;
      }
      case VolumeCommand.Sync s -> {
        sizeOnDisk = size;
        yield now(Result.ok(Done.DONE));
      }
      case VolumeCommand.Unlink u -> {
        unlinked = true;
        deleted = opens <= 0;
        yield now(Result.ok(Done.DONE));
      }
      case VolumeCommand.Lookup l -> now(Result.ok(attributes()));
      case VolumeCommand.Rename r -> {
        renamedWhenDurable = byteAt(0) == durableAt(0);
        yield now(Result.ok(Done.DONE));
      }
      default -> throw new AssertionError(command);
    };
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    FileCommand c = command.apply(nobody());
    return later(
        Errno.EAGAIN,
        () ->
            switch (c) {
              case FileCommand.Truncate t ->
                  as(
                      truncate(
                          Optional.of(t.attempt().operation()),
                          t.sizeBytes(),
                          isShared ? Long.MAX_VALUE : t.writtenBytes()));
              case FileCommand.FinishCut f ->
                  as(truncating.thenCompose(before -> finishTruncate()));
              default -> throw new AssertionError(c);
            });
  }

  /** Truncates on behalf of another client. */
  CompletionStage<Result<AttributesAndLayout>> truncate(long sizeBytes) {
    return truncate(Optional.empty(), sizeBytes, Long.MAX_VALUE);
  }

  /**
   * Like the real truncate, begins once despite retries, and is durable before the OSDs apply it.
   */
  private CompletionStage<Result<AttributesAndLayout>> truncate(
      Optional<OperationId> operation, long sizeBytes, long writtenBytes) {
    truncating =
        truncating
            .thenCompose(before -> finishTruncate())
            .thenCompose(
                finished -> {
                  if (finished instanceof Result.Failed<AttributesAndLayout>
                      || !operation.map(truncated::add).orElse(true)) {
                    return now(finished);
                  }
                  epoch++;
                  long cutAt = Math.min(sizeBytes, Math.max(size, writtenBytes));
                  size = sizeBytes;
                  sizeOnDisk = sizeBytes;
                  pending = Optional.of(new PendingTruncate(epoch, cutAt));
                  return finishTruncate();
                });
    return truncating;
  }

  private CompletionStage<Result<AttributesAndLayout>> finishTruncate() {
    if (pending.isEmpty()) {
      return now(Result.ok(description()));
    }
    PendingTruncate cut = pending.get();
    List<CompletableFuture<Result<Done>>> cuts = new ArrayList<>();
    for (Osd osd : osds) {
      CompletableFuture<Result<Done>> done = new CompletableFuture<>();
      Runnable cutting =
          () -> {
            CompletionStage<Result<Done>> answer = later(() -> applyTruncate(osd, cut));
            var unused = answer.thenAccept(done::complete);
          };
      if (holdsTruncates) {
        heldTruncates.add(cutting);
      } else {
        cutting.run();
      }
      cuts.add(done);
    }
    return CompletableFuture.allOf(cuts.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              if (cuts.stream().anyMatch(c -> c.join() instanceof Result.Failed<Done>)) {
                return Result.failed(Errno.EIO, "cut lost");
              }
              if (pending.equals(Optional.of(cut))) {
                pending = Optional.empty();
              }
              return Result.ok(description());
            });
  }

  CompletionStage<Result<Done>> applyTruncate(Osd osd, PendingTruncate cut) {
    osd.applyTruncate(cut.truncateEpoch(), cut.sizeBytes());
    return now(Result.ok(Done.DONE));
  }

  private Osd osd(OsdId id) {
    return osds.stream().filter(o -> o.id.equals(id)).findFirst().orElseThrow();
  }

  @Override
  public boolean isAlive(OsdId id) {
    return !osd(id).broken;
  }

  /** A stalled disk still executes a request that has timed out. */
  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    if (!areDisksStalled()) {
      return askReplica(id, file, command);
    }
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    sim.after(limit, () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "no answer")));
    sim.after(
        Duration.ofNanos(stalledUntilNanos - sim.nanos()),
        () -> {
          var unused = askReplica(id, file, command).thenAccept(answer::complete);
        });
    return answer;
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId id, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return later(
        () -> {
          Osd osd = osd(id);
          if (osd.broken) {
            return now(Result.failed(Errno.EIO, "broken"));
          }
          if (happens(busyPercent)) {
            return now(Result.failed(Errno.EBUSY, "busy"));
          }
          ReplicaCommand c = command.apply(nobody());
          if (c instanceof ReplicaCommand.RuleOutTruncate r) {
            return as(now(Result.ok(r.truncateEpoch() == epoch)));
          }
          if (c instanceof ReplicaCommand.FindExtents f) {
            List<ReplicaExtents.Extent> extents =
                osd.objects.keySet().stream()
                    .filter(object -> object >= f.fromObject())
                    .sorted()
                    .map(object -> new ReplicaExtents.Extent(object, 0, STRIPING.objectSizeBytes()))
                    .toList();
            return as(now(Result.ok(new ReplicaExtents(extents, Long.MAX_VALUE))));
          }
          if (!(c instanceof ReplicaCommand.Sync sync && sync.soon())) {
            osd.sync();
          }
          return as(now(Result.ok(new DataSyncReply(osd.incarnation, osd.incarnation, false))));
        });
  }

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId id, ObjectRequest r, MemorySegment memory, Duration timeout) {
    if (areDisksStalled()) {
      CompletableFuture<Result<ObjectIoResult>> answer = new CompletableFuture<>();
      sim.after(
          remainingStall(timeout),
          () -> {
            if (areDisksStalled()) { // an OSD starts no request after its deadline
              answer.complete(Result.failed(Errno.ETIMEDOUT, "no answer"));
            } else {
              var unused = transfer(id, r, memory, timeout).thenAccept(answer::complete);
            }
          });
      return answer;
    }
    viewVersion = r.viewVersion();
    return later(
        Errno.EIO,
        () -> {
          Osd osd = osd(id);
          if (osd.broken) {
            return now(Result.failed(Errno.EIO, "broken"));
          }
          if (happens(busyPercent)) {
            return now(Result.failed(Errno.EBUSY, "busy"));
          }
          byte[] object =
              osd.objects.computeIfAbsent(r.object(), o -> new byte[STRIPING.objectSizeBytes()]);
          MemorySegment range =
              MemorySegment.ofArray(object).asSlice(r.offsetInObject(), r.lengthBytes());
          if (r.kind() == ObjectRequest.Kind.READ) {
            memory.copyFrom(range);
            return now(
                Result.ok(
                    new ObjectIoResult.Read(
                        r.lengthBytes(), osd.incarnation, osd.epoch, false, OptionalInt.empty())));
          } else if (r.truncateEpoch() < osd.epoch) {
            return now(Result.failed(Errno.EAGAIN, "epoch " + osd.epoch));
          } else if (r instanceof ObjectRequest.AppendingWrite part) {
            long end = osd.append(r, part.append(), object, memory);
            return now(
                Result.ok(new ObjectIoResult.Appended(r.lengthBytes(), osd.incarnation, 0, end)));
          } else {
            range.copyFrom(memory);
            if (r.kind() == ObjectRequest.Kind.WRITE) {
              osd.tail.written(r.object(), r.offsetInObject(), r.lengthBytes());
            }
          }
          return now(Result.ok(new ObjectIoResult.Transferred(r.lengthBytes(), osd.incarnation)));
        });
  }

  @Override
  public SiteTopology topology() {
    return topology;
  }
}
