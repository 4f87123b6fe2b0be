package io.troupe.node.runtime;

import io.troupe.gateway.backlog.BacklogFile;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.journal.ProcessFileTag;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the write journals and write-back queues that a node's mounts have open. An eviction stops
 * the mounts' actors before they can release these files, and the process goes on. Thread-safe.
 */
final class MountBufferFiles {
  private final Path directory;
  private final Set<TrackedJournal> journals = ConcurrentHashMap.newKeySet();
  private final Set<TrackedQueue> queues = ConcurrentHashMap.newKeySet();

  /** The directory must belong to this node alone. */
  MountBufferFiles(Path directory) {
    this.directory = directory;
  }

  Path directory() {
    return directory;
  }

  JournalStore trackJournals(JournalStore store) {
    return new JournalStore() {
      @Override
      public Optional<JournalFile> create(long holder) {
        return store.create(holder).map(file -> track(file));
      }

      @Override
      public List<JournalFile> abandoned(OptionalLong deadHolder) {
        return store.abandoned(deadHolder).stream().map(file -> track(file)).toList();
      }
    };
  }

  BacklogShelf trackQueues(BacklogShelf store) {
    return new BacklogShelf() {
      @Override
      public Optional<BacklogShelf.Entry> begin(int partition, long holder) {
        return store.begin(partition, holder).map(entry -> track(entry));
      }

      @Override
      public List<BacklogShelf.Entry> abandoned(OptionalLong dead) {
        return store.abandoned(dead).stream().map(entry -> track(entry)).toList();
      }
    };
  }

  /**
   * Leaves the files as the end of the process would, so that the next mounts replay them. Call it
   * only after the mounts' actors have stopped.
   */
  void abandon() throws IOException {
    // Renaming first preserves an empty queue, which names the delegations to release.
    ProcessFileTag.disownAll(directory);
    journals.forEach(journal -> journal.close(false));
    queues.forEach(TrackedQueue::putBack);
  }

  private JournalFile track(JournalFile file) {
    var tracked = new TrackedJournal(file);
    journals.add(tracked);
    return tracked;
  }

  private BacklogShelf.Entry track(BacklogShelf.Entry entry) {
    var tracked = new TrackedQueue(entry);
    queues.add(tracked);
    return tracked;
  }

  private final class TrackedJournal implements JournalFile {
    private final JournalFile file;

    TrackedJournal(JournalFile file) {
      this.file = file;
    }

    @Override
    public List<MemorySegment> existingSlabs() {
      return file.existingSlabs();
    }

    @Override
    public Optional<MemorySegment> addSlab() {
      return file.addSlab();
    }

    @Override
    public void removeSlab() {
      file.removeSlab();
    }

    @Override
    public void close(boolean isEmpty) {
      if (journals.remove(this)) {
        file.close(isEmpty);
      }
    }
  }

  private final class TrackedQueue implements BacklogShelf.Entry {
    private final BacklogShelf.Entry entry;

    TrackedQueue(BacklogShelf.Entry entry) {
      this.entry = entry;
    }

    @Override
    public int partition() {
      return entry.partition();
    }

    @Override
    public BacklogFile file() {
      return entry.file();
    }

    @Override
    public void putBack() {
      if (queues.remove(this)) {
        entry.putBack();
      }
    }
  }
}
