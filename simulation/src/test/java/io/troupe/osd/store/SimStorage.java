package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.io.IOException;
import java.time.Duration;

/**
 * What a simulated OSD keeps content in: a disk of its own, or those of a {@link SimSet}. What its
 * store leaves to other threads is done step by step, when the simulator says so.
 */
public interface SimStorage {
  FileObjects open(FileId file) throws StoreFailure;

  /** Whether commits wait for {@link #commit}. */
  void hold(boolean commits);

  /** The next commit of the log; false if there is none. */
  boolean commit();

  /** The next task for the thread that syncs; false if there is none. */
  boolean runSync();

  /** The next task that nobody waits for; false if there is none. */
  boolean runBackground();

  /** Who serves cannot go on: {@link #losePower} is to follow. */
  boolean isDead();

  /** Who serves does, and the store is opened anew. */
  void losePower() throws IOException;

  /** The same where only its process ends. */
  void kill() throws IOException;

  /** The same where that ends in order, when all owners have left. */
  void stop() throws IOException;

  void pass(Duration time);

  /** A write or force fails soon. */
  void failSoon(boolean noSpace);

  /** No data finds room from now on. */
  void fill();

  /** There is room, and nothing is going to fail. */
  void heal();

  /** One copy. */
  record Single(SimStore store) implements SimStorage {
    @Override
    public FileObjects open(FileId file) throws StoreFailure {
      return store.open(file);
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
    public void pass(Duration time) {
      store.pass(time);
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
    public void heal() {
      store.heal();
    }
  }
}
