package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.delegation.DelegationClientSafetyRule;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates three mounts with two programs each that read and change the same names and file,
 * during network outages and MRC failovers. The replies must be linearizable, no kernel may show an
 * owner from before a completed change, and every completed write must be visible unless its
 * mount's lease expired. In half of the seeds the mounts use metadata write-back and one is busier
 * than the others; the replies stay linearizable unless a mount is evicted with a backlog (see
 * {@link BacklogRefusalChecker}).
 */
final class DelegationSim implements SimMrc.Cluster {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final List<Name> NAMES = List.of(Name.of("a"), Name.of("b"));
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final int CALLS = 24;
  private static final int DEVICE = FileType.CHARACTER_DEVICE.bits() | 0600;

  private record Write(long holder, boolean wasExclusive, long size, long ended) {}

  private record Size(long size, long began) {}

  private final SimTimer events;
  private final SimMrc mrc;
  private final long file;
  private final List<SimCachingMount> mounts = new ArrayList<>();
  private final MountCallHistory history;
  private final List<Write> writes = new ArrayList<>();
  private final List<Size> sizes = new ArrayList<>();

  /** The file's owners, in the order of their commits. */
  private final List<Integer> owners = new ArrayList<>(List.of(0));

  /** For each owner that a call has set, the first index in {@link #owners} that it can get. */
  private final Map<Integer, Integer> earliestCommit = new HashMap<>();

  /** Holders that the MRC has stopped waiting for at some time. */
  private final Set<Long> expiredHolders = new HashSet<>();

  /** The percentage of calls that operate on names instead of the file. It varies by seed. */
  private final int nameCallPercent;

  private final boolean defers;
  private final boolean cutsOffWithBacklog;
  private boolean lostBacklog;
  private int values;
  private int programs;

  DelegationSim(
      long seed,
      Set<io.troupe.mrc.delegation.DelegationSafetyRule> mrcRules,
      Set<DelegationClientSafetyRule> mountRules) {
    events = new SimTimer(new SplittableRandom(seed));
    history = new MountCallHistory(events::moment);
    VolumePolicy policy = new VolumePolicy(STRIPING, 0755, 0, 0);
    mrc =
        new SimMrc(
            events,
            policy,
            (inode, replicas) -> Result.ok(SimPartitionProcess.XLOCS),
            mrcRules,
            this);
    file = mrc.prepareFile("file");
    mrc.start();
    nameCallPercent = events.random.nextInt(3) * 45;
    defers = events.oneIn(2);
    cutsOffWithBacklog = defers && seed % 4 == 0;
    for (int id = 1; id <= 3; id++) {
      mounts.add(new SimCachingMount(id, events, mrc, file, mountRules));
      if (!defers || id == 1 || events.oneIn(3)) {
        // otherwise it has no delegations, like a Java client
        mounts.getLast().holder.takeFor(mounts.getLast());
      }
      if (defers) {
        mounts.getLast().metadataWriteBack.enable(new InMemoryBacklogStore(), 0);
      }
    }
  }

  @Override
  public void written() {
    owners.add(mrc.namespace.attributes(file).orThrow().uid());
  }

  @Override
  public void holderExpired(long holder) {
    expiredHolders.add(holder);
  }

  @Override
  public void evicted(long holder) {
    lostBacklog |= !mounts.get((int) holder - 1).behind().isEmpty();
  }

  /**
   * The statistics of a run.
   *
   * @param lostBacklog whether a mount was evicted with a backlog
   */
  record Counts(int answeredByMounts, int deferred, boolean lostBacklog) {}

  Counts run() {
    for (SimCachingMount mount : mounts) {
      programs += 2;
      int each = !defers ? CALLS : isBusy(mount) ? 3 * CALLS : CALLS / 4;
      next(mount, each);
      next(mount, each);
    }
    events.within(3_000, this::fault);
    if (cutsOffWithBacklog) {
      events.after(Duration.ofSeconds(1), this::cutOffWithBacklog);
    }
    events.runUntil(() -> programs == 0, Duration.ofMinutes(10));
    events.runUntil(
        () -> mounts.stream().allMatch(m -> m.behind().isEmpty()), Duration.ofMinutes(20));
    if (!lostBacklog) {
      check();
    }
    return new Counts(
        mounts.stream().mapToInt(m -> m.localReplies).sum(),
        mounts.stream().mapToInt(m -> m.deferred).sum(),
        lostBacklog);
  }

  private boolean isBusy(SimCachingMount mount) {
    return defers && mount.equals(mounts.getFirst());
  }

  private void check() {
    history.check();
    for (Write w : writes) {
      if (!w.wasExclusive() || !expiredHolders.contains(w.holder())) {
        for (Size s : sizes) {
          if (s.began() > w.ended() && s.size() < w.size()) {
            throw new AssertionError(s + " is behind " + w);
          }
        }
      }
    }
  }

  /** Random faults rarely meet a backlog, which exists for a fraction of a second. */
  private void cutOffWithBacklog() {
    SimCachingMount busy = mounts.getFirst();
    if (busy.behind().isEmpty()) {
      events.after(Duration.ofMillis(100), this::cutOffWithBacklog);
      return;
    }
    busy.link.cutUntil(
        events.nanos() + Duration.ofMillis(events.random.nextInt(3_000, 8_000)).toNanos());
    if (events.oneIn(2)) {
      mrc.kill();
      mrc.start();
    }
  }

  private void fault() {
    SimCachingMount mount = mounts.get(events.random.nextInt(mounts.size()));
    long until = events.nanos() + events.random.nextLong(Duration.ofSeconds(6).toNanos());
    switch (events.random.nextInt(3)) {
      case 0 -> mount.link.cutUntil(until);
      case 1 -> mount.stuckUntil = until;
      default -> {
        mrc.kill();
        mrc.start();
      }
    }
    events.within(12_000, this::fault);
  }

  private void next(SimCachingMount mount, int left) {
    if (left == 0) {
      programs--;
      return;
    }
    events.within(
        defers && !isBusy(mount)
            ? (events.oneIn(2) ? 6_000 : 10)
            : events.oneIn(defers ? 8 : 5) ? 1_500 : 10,
        () -> {
          var unused =
              call(mount)
                  .whenComplete(
                      (done, failure) -> events.within(1, () -> ended(mount, left, failure)));
        });
  }

  private void ended(SimCachingMount mount, int left, @Nullable Throwable failure) {
    if (failure != null) {
      throw new AssertionError(failure);
    }
    next(mount, left - 1);
  }

  private CompletionStage<?> call(SimCachingMount mount) {
    int choice = events.random.nextInt(12);
    if (choice == 0) {
      return events.oneIn(2) ? list(mount) : manyNames(mount);
    }
    if (events.random.nextInt(100) >= nameCallPercent) {
      return defers && choice == 11 ? claimFile(mount) : fileCall(mount, choice);
    }
    return defers && choice <= 4 && !events.oneIn(4)
        ? mount.prepare(NAMES).thenCompose(seen -> nameCall(mount, choice))
        : nameCall(mount, choice);
  }

  /** A whole listing is a lookup of each name. */
  private CompletionStage<?> list(SimCachingMount mount) {
    List<Consumer<Integer>> looks =
        IntStream.range(0, NAMES.size())
            .mapToObj(
                i ->
                    history.begin(
                        mount.toString(),
                        new ContendedMetadataModel.Op(ContendedMetadataModel.Kind.LOOK, i, 0)))
            .toList();
    return mount
        .list()
        .thenAccept(
            result -> {
              if (result instanceof Result.Ok<DirectoryPage>(DirectoryPage page) && page.last()) {
                for (Name name : NAMES) {
                  int value =
                      page.entries().stream()
                          .filter(e -> e.name().equals(name))
                          .mapToInt(e -> e.attributes().rdev())
                          .sum();
                  looks.get(NAMES.indexOf(name)).accept(value);
                }
              }
            });
  }

  /** Gets the file's exclusive delegation by adding and removing a hard link. */
  private CompletionStage<?> claimFile(SimCachingMount mount) {
    Name name = Name.of("link" + ++values);
    return mount
        .prepare(List.of(name, Name.of("file")))
        .thenCompose(seen -> mount.changes.link(file, ROOT, name, Optional.empty()))
        .thenCompose(linked -> mount.changes.unlink(ROOT, name, () -> {}));
  }

  /** Looks up more names than the mount's delegation limit allows. */
  private static CompletionStage<?> manyNames(SimCachingMount mount) {
    return CompletableFuture.allOf(
        IntStream.range(0, 14)
            .mapToObj(i -> mount.lookup(Name.of("none" + i)).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletionStage<?> nameCall(SimCachingMount mount, int choice) {
    int slot = events.random.nextInt(2);
    Name name = NAMES.get(slot);
    int value = ++values;
    return switch (choice) {
      case 1, 2 ->
          recordChange(
              mount,
              ContendedMetadataModel.Kind.MAKE,
              slot,
              value,
              mount.changes.makeNode(ROOT, name, DEVICE, value, Caller.ROOT));
      case 3 ->
          recordChange(
              mount,
              ContendedMetadataModel.Kind.REMOVE,
              slot,
              0,
              mount.changes.unlink(ROOT, name, () -> {}));
      case 4 ->
          recordChange(
              mount,
              ContendedMetadataModel.Kind.RENAME,
              slot,
              0,
              mount.changes.rename(
                  ROOT,
                  name,
                  ROOT,
                  NAMES.get(1 - slot),
                  RenameMode.REPLACE,
                  IdempotencyRecord.NONE,
                  () -> {}));
      default ->
          recordCall(
              mount,
              new ContendedMetadataModel.Op(ContendedMetadataModel.Kind.LOOK, slot, 0),
              mount.lookup(name),
              r -> r instanceof Result.Ok<Attributes>(Attributes a) ? a.rdev() : 0);
    };
  }

  private CompletionStage<?> fileCall(SimCachingMount mount, int choice) {
    int value = ++values;
    long began = events.moment();
    return switch (choice) {
      case 1, 2 -> setOwner(mount, value);
      case 3, 4, 5 ->
          mount
              .write(value)
              .thenAccept(
                  r ->
                      r.map(
                          alone ->
                              writes.add(
                                  new Write(mount.holder.id(), alone, value, events.moment()))));
      default ->
          recordCall(
                  mount,
                  new ContendedMetadataModel.Op(
                      ContendedMetadataModel.Kind.LOOK, ContendedMetadataModel.OWNER, 0),
                  mount.stat(),
                  r -> r.orThrow().uid())
              .thenAccept(r -> r.map(a -> sizes.add(new Size(a.sizeBytes(), began))));
    };
  }

  private CompletionStage<?> setOwner(SimCachingMount mount, int owner) {
    earliestCommit.put(owner, owners.size());
    return recordChange(
            mount,
            ContendedMetadataModel.Kind.SET,
            ContendedMetadataModel.OWNER,
            owner,
            mount.changes.setAttributes(file, AttributeChange.NONE.withUid(owner)))
        .thenAccept(r -> r.map(a -> assertNoStaleKernel(mount, owner)));
  }

  /**
   * An owner that is still deferred, or was replaced within its batch, is in no commit. It is newer
   * than all commits before its call.
   */
  private int position(int owner) {
    return owners.contains(owner)
        ? owners.lastIndexOf(owner)
        : earliestCommit.getOrDefault(owner, -1);
  }

  private Done assertNoStaleKernel(SimCachingMount author, int owner) {
    int since = author.holder.isDeferred(file) ? Integer.MAX_VALUE : owners.indexOf(owner);
    for (SimCachingMount other : mounts) {
      OptionalInt shown = other.kernelOwner();
      if (!other.equals(author) && shown.isPresent() && position(shown.getAsInt()) < since) {
        throw new AssertionError("a kernel shows owner " + shown + " behind " + owner);
      }
    }
    return Done.DONE;
  }

  private <T> CompletionStage<Result<T>> recordChange(
      SimCachingMount mount,
      ContendedMetadataModel.Kind kind,
      int slot,
      int value,
      CompletionStage<Result<T>> call) {
    // A create whose inode was removed before the retry returns ENOENT.
    return recordCall(
        mount,
        new ContendedMetadataModel.Op(kind, slot, value),
        call,
        r ->
            r instanceof Result.Failed<T> f
                    && !(kind == ContendedMetadataModel.Kind.MAKE && f.errno() == Errno.ENOENT)
                ? ContendedMetadataModel.REFUSED
                : ContendedMetadataModel.DONE);
  }

  private <T> CompletionStage<Result<T>> recordCall(
      SimCachingMount mount,
      ContendedMetadataModel.Op op,
      CompletionStage<Result<T>> call,
      ToIntFunction<Result<T>> answer) {
    Consumer<Integer> answered = history.begin(mount.toString(), op);
    return call.thenApply(
        result -> {
          if (!(result instanceof Result.Failed<T> f && f.errno() == Errno.EIO)) {
            answered.accept(answer.applyAsInt(result));
          }
          return result;
        });
  }
}
