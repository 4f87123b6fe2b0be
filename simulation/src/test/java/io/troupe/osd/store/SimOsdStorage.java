package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;

/**
 * The storage of a simulated OSD: its own disk, or a {@link SimReplicaSet}. The simulator runs the
 * store's background tasks step by step.
 */
public interface SimOsdStorage {
  FileDataHandle open(FileId file) throws ObjectStoreException;

  /** Returns the store of the current process. */
  ObjectStore objectStore();

  SimStoreContents contents();

  /** Checks the back references and counts against the objects. */
  void requireCorrectSegmentIndex();

  /** Applies until the next restart. */
  default void followOnly(Set<SnapshotSafetyRule> rules) {
    objectStore().followOnly(rules);
  }

  /** Completes a bulk commit of the file, for which a real entity would block when it starts. */
  default void finishCommitOf(FileId file) {
    while (objectStore().groupCommitter().isCommitting(file)
        && (commit() || runSync() || runBackground())) {}
  }

  /** Whether commits wait for {@link #commit}. */
  void hold(boolean commits);

  /** Completes the next commit. Returns false if there is none. */
  boolean commit();

  /** Runs the next sync task. Returns false if there is none. */
  boolean runSync();

  /** Runs the next background task. Returns false if there is none. */
  boolean runBackground();

  /** Whether the serving node has failed, in which case {@link #losePower} must follow. */
  boolean isDead();

  /** Reopens the store after the serving node has lost power. */
  void losePower() throws IOException;

  /** Reopens the store after the serving process has crashed. */
  void kill() throws IOException;

  /** Reopens the store after a clean shutdown. All files must have been released. */
  void stop() throws IOException;

  void advanceTime(Duration time);

  /** A write or force fails soon. */
  void failSoon(boolean noSpace);

  /** Makes the disk full for data writes. */
  void fill();

  /** Gives the disks a recovery reserve, from the next start on. */
  void keepReserve();

  /** Fills the disks as far as clients can. */
  void fillToReserve();

  /** Restores free space and cancels all injected faults. */
  void heal();

  /** The storage of a single OSD. */
  record Unreplicated(SimObjectStore store) implements SimOsdStorage {
    @Override
    public FileDataHandle open(FileId file) throws ObjectStoreException {
      return store.open(file);
    }

    @Override
    public ObjectStore objectStore() {
      return store.objectStore();
    }

    @Override
    public SimStoreContents contents() {
      return SimStoreContents.of(store.records(), store.unreferencedBlocks());
    }

    @Override
    public void requireCorrectSegmentIndex() {
      store.requireCorrectSegmentIndex();
    }

    @Override
    public void hold(boolean commits) {
      store.hold(commits);
    }

    @Override
    public boolean commit() {
      return store.commit();
    }

    @Override
    public boolean runSync() {
      return store.runSync();
    }

    @Override
    public boolean runBackground() {
      return store.runBackground();
    }

    @Override
    public boolean isDead() {
      return store.isDead();
    }

    @Override
    public void losePower() throws IOException {
      store.losePower();
    }

    @Override
    public void kill() throws IOException {
      store.kill();
    }

    @Override
    public void stop() throws IOException {
      store.stop();
    }

    @Override
    public void advanceTime(Duration time) {
      store.advanceTime(time);
    }

    @Override
    public void failSoon(boolean noSpace) {
      store.failSoon(noSpace);
    }

    @Override
    public void fill() {
      store.fill();
    }

    @Override
    public void keepReserve() {
      store.keepReserve();
    }

    @Override
    public void fillToReserve() {
      store.fillToReserve();
    }

    @Override
    public void heal() {
      store.heal();
    }
  }
}
