package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.lsm.StoreException;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SnapshotRequests;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The real cores of several files over one simulated store. A call runs random steps until its
 * reply arrives, and leaves other work pending. Commits may be refused and the OSD may crash
 * meanwhile; the call is then repeated.
 */
final class SimSnapshotOsd {
  static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final long HIGHEST_INODE = 1_000;
  private static final int MAX_STEPS = 100_000;

  private record OpenFile(
      FileDataHandle objects, SimReplicaMailbox mailbox, SimReplicaEntity entity) {}

  final SimObjectStore store;
  private final Random random;
  private final Optional<SnapshotSafetyRule> disabled;
  private final Map<Long, OpenFile> open = new TreeMap<>();
  private FileDataHandle root;
  private boolean refuses;
  private boolean crashes;
  private int losses;
  private int refusals;

  SimSnapshotOsd(Random random, Optional<SnapshotSafetyRule> disabled) throws Exception {
    this.random = random;
    this.disabled = disabled;
    store =
        SimObjectStore.stepwise(
            random.nextLong(),
            0,
            random.nextInt(4) == 0 ? 0 : 1000,
            random.nextBoolean() ? 1000 : 1 << 20);
    if (random.nextBoolean()) {
      store.stage(4, 17, 32);
    }
    root = start();
  }

  private FileDataHandle start() throws ObjectStoreException {
    disabled.ifPresent(store::disable);
    open.clear();
    openHandle(HIGHEST_INODE).release();
    return openHandle(FileId.ROOT_INODE);
  }

  private FileDataHandle openHandle(long inode) throws ObjectStoreException {
    store.hold(false); // the inode number may have to be recorded first
    FileDataHandle handle = store.open(new FileId(VOLUME, inode));
    store.hold(true);
    return handle;
  }

  void injectFaults(boolean refusedCommits, boolean crashing) {
    refuses = refusedCommits;
    crashes = crashing;
  }

  /** How often unsynced data may have been lost. */
  int losses() {
    return losses;
  }

  void crash() throws Exception {
    if (random.nextBoolean()) {
      store.losePower();
    } else {
      store.kill();
    }
    losses++;
    root = start();
  }

  private OpenFile open(long inode) throws ObjectStoreException {
    OpenFile file = open.get(inode);
    if (file == null) {
      FileDataHandle objects = openHandle(inode);
      SimReplicaMailbox mailbox = new SimReplicaMailbox();
      file =
          new OpenFile(
              objects,
              mailbox,
              new SimReplicaEntity(
                  objects, mailbox, MigrationTransport.NONE, MigrationSafetyRules.ALL));
      open.put(inode, file);
      file.entity.core.begin();
    }
    return file;
  }

  /** Stops the file's core, which leaves a purge unfinished. */
  void close(long inode) throws Exception {
    OpenFile file = open(inode);
    file.entity.stop();
    int before = losses;
    for (int i = 0; losses == before && !file.entity.hasStopped(); i++) {
      step(i);
    }
    if (losses == before) {
      losses += file.objects.isDirty() ? 1 : 0;
      file.entity.core.onStopped();
      open.remove(inode);
    }
  }

  void step(int stepsSoFar) throws Exception {
    if (stepsSoFar > MAX_STEPS) {
      throw new AssertionError("stuck: " + open);
    }
    List<OpenFile> files = List.copyOf(open.values());
    int dice = random.nextInt(400);
    if (dice == 0 && crashes) {
      crash();
    } else if (dice < 16 && refuses && store.heldCommits() > 0) {
      refusals++;
      store.failHeld(dice % 2 == 0 ? StoreException.Kind.OVERLOADED : StoreException.Kind.NO_SPACE);
    } else if (dice < 80) {
      store.runSync();
    } else if (dice < 160) {
      store.commit();
    } else if (dice < 200) {
      store.runBackground();
    } else if (!files.isEmpty()) {
      SimReplicaMailbox mailbox = files.get(random.nextInt(files.size())).mailbox;
      if (dice < 208) {
        mailbox.fireTimer();
      } else {
        mailbox.step(random);
      }
    }
  }

  /** Finishes all syncs and purges of the given files and of the open ones. */
  void settle(Collection<Long> inodes) throws ObjectStoreException {
    for (long inode : inodes) {
      open(inode);
    }
    for (boolean more = true; more; ) {
      more = store.runSync() || store.commit() || store.runBackground();
      for (OpenFile file : open.values()) {
        more |= file.mailbox.step(random) || (!more && file.mailbox.fireTimer());
      }
    }
  }

  private interface Attempt<T> {
    Supplier<Optional<Result<T>>> send() throws Exception;
  }

  private <T> Result<T> repeat(Attempt<T> attempt) throws Exception {
    for (int steps = 0; ; ) {
      int lossesBefore = losses;
      int refusalsBefore = refusals;
      Supplier<Optional<Result<T>>> reply = attempt.send();
      Optional<Result<T>> result = reply.get();
      while (result.isEmpty() && losses == lossesBefore) {
        step(steps++);
        result = reply.get();
      }
      boolean mayPass =
          result.isEmpty()
              || (result.get() instanceof Result.Failed<T> f
                  && (f.errno() == Errno.EBUSY
                      || (f.errno() == Errno.ENOSPC && refusals != refusalsBefore)));
      if (!mayPass) {
        return result.get();
      }
      step(steps++);
    }
  }

  <T> Result<T> call(long inode, Function<Consumer<Result<T>>, ReplicaRequest> request)
      throws Exception {
    return repeat(
        () -> {
          List<Result<T>> replies = new ArrayList<>();
          open(inode).entity.core.submit(request.apply(replies::add));
          return () -> replies.stream().findFirst();
        });
  }

  <T> T askStore(Function<ActorRef<Result<T>>, StoreSnapshotRequest> request) throws Exception {
    return this.<T>repeat(() -> SnapshotRequests.send(root, request)).orThrow();
  }
}
