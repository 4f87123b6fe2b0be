package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.testkit.SimEventLoop;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The programs of a {@link SnapshotSim}: two on each mount. They pass a few files among each other,
 * so that each change depends on earlier ones of other files and mounts. A file has one call in
 * flight and one handle at a time.
 */
final class SnapshotSimWorkload implements ClusterFaultInjector.Workload {
  private static final int PROGRAMS = 2;
  private static final int MAX_FILES = 7;
  private static final int MAX_FILE_BYTES = 4 * SnapshotSim.OBJECT_BYTES;

  /** The longest writes: part of a block, a few blocks that a sync stages, and several objects. */
  private static final List<Integer> WRITE_BYTES = List.of(300, 300, 9_000, 40_000);

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final SnapshotHistoryChecker history;

  /** The files that a program uses, with its mount. */
  private final Map<TrackedFile, SimMount> inUse = new HashMap<>();

  private final Map<SimMount, Integer> running = new HashMap<>();
  private final int callsPerFsync;
  private int numbers;
  private long busySinceNanos;
  private boolean isStopped;

  SnapshotSimWorkload(ClusterSim cluster, SnapshotHistoryChecker history) {
    this.cluster = cluster;
    this.events = cluster.events;
    this.history = history;
    this.callsPerFsync = events.oneOf(List.of(1, 3, 10));
  }

  @Override
  public void start(SimMount mount) {
    running.put(mount, PROGRAMS);
    for (int i = 0; i < PROGRAMS; i++) {
      Program program = new Program(mount);
      program.pause(program::next);
    }
  }

  @Override
  public void machineDied(SimMount mount) {
    running.remove(mount);
    inUse.values().removeIf(mount::equals);
  }

  @Override
  public boolean isMounted(SimMount mount) {
    return running.containsKey(mount);
  }

  /**
   * The programs slow down with the time since this call, so that an outage does not make a run
   * long.
   */
  void speedUp() {
    busySinceNanos = events.nanos();
  }

  void stop() {
    isStopped = true;
  }

  /** Starts the programs again, after all have ended. */
  void resume() {
    isStopped = false;
    speedUp();
    cluster.mounts.forEach(this::start);
  }

  boolean isDone() {
    return cluster.mounts.stream().allMatch(mount -> running.getOrDefault(mount, 1) == 0);
  }

  private List<TrackedFile> namedFiles() {
    return history.files.stream()
        .filter(file -> !file.isAtRisk() && file.last().name.isPresent())
        .toList();
  }

  private Optional<TrackedFile> acquire(SimMount mount) {
    List<TrackedFile> free =
        namedFiles().stream().filter(file -> !inUse.containsKey(file)).toList();
    Optional<TrackedFile> file =
        free.isEmpty() ? Optional.empty() : Optional.of(events.oneOf(free));
    file.ifPresent(f -> inUse.put(f, mount));
    return file;
  }

  private final class Program {
    private final SimMount mount;
    private final long directory = cluster.directory;

    Program(SimMount mount) {
      this.mount = mount;
    }

    void pause(Runnable then) {
      int idleMillis = (int) ((events.nanos() - busySinceNanos) / 1_000_000);
      mount.within(isStopped || !events.oneIn(3) ? 3 : 10 + 2 * idleMillis, then);
    }

    void next() {
      if (isStopped) {
        running.merge(mount, -1, Integer::sum);
        return;
      }
      Optional<TrackedFile> acquired =
          namedFiles().size() < MAX_FILES && events.oneIn(3) ? Optional.empty() : acquire(mount);
      if (acquired.isEmpty()) {
        if (namedFiles().size() < MAX_FILES) {
          create();
        } else {
          pause(this::next);
        }
        return;
      }
      TrackedFile file = acquired.get();
      Runnable then =
          () -> {
            inUse.remove(file);
            next();
          };
      switch (events.random.nextInt(8)) {
        case 0 -> unlink(file, then);
        case 1 -> rename(file, then);
        default ->
            call(
                "open " + file.inode,
                fs -> fs.open(file.inode, false),
                opened -> use(file, opened, then));
      }
    }

    private <T> void call(
        String what,
        Function<VolumeFileSystem, CompletionStage<Result<T>>> call,
        Consumer<Result<T>> then) {
      call(what, call, result -> {}, then);
    }

    /** Runs {@code returned} at the instant of the reply, and {@code then} after a pause. */
    private <T> void call(
        String what,
        Function<VolumeFileSystem, CompletionStage<Result<T>>> call,
        Consumer<Result<T>> returned,
        Consumer<Result<T>> then) {
      events.trace(mount, "calls", what, "at", events.moment());
      mount.call(
          call,
          result -> {
            events.trace(mount, "returns", what, result);
            if (result instanceof Result.Failed<T> && cluster.clusterFaultInjector.count() == 0) {
              throw new AssertionError(what + " fails without a fault: " + result);
            }
            if (result instanceof Result.Ok<T>(OpenedFile opened)) {
              mount.opened(opened.handle(), opened.attributes().inode());
            }
            returned.accept(result);
            cluster.returned(result);
            pause(() -> then.accept(result));
          });
    }

    private TrackedFile.State begin(
        TrackedFile file, Optional<Name> name, byte[] content, TrackedFile.SyncedBy syncedBy) {
      TrackedFile.State state = file.change(name, content, mount, syncedBy, events.moment());
      if (cluster.consistencyModel.mayWritesFail() && syncedBy == TrackedFile.SyncedBy.FILE) {
        file.markAtRisk(events.moment());
      }
      return state;
    }

    private void end(TrackedFile file, TrackedFile.State state, Result<?> result) {
      state.returned = events.moment();
      checkOutcome(file, result);
    }

    private void checkOutcome(TrackedFile file, Result<?> result) {
      if (result instanceof Result.Failed<?>) {
        file.markAtRisk(events.moment());
      }
    }

    // ---- names

    private Name newName() {
      return Name.of("f" + ++numbers);
    }

    private void create() {
      TrackedFile file = new TrackedFile(newName());
      history.files.add(file);
      inUse.put(file, mount);
      TrackedFile.State state =
          begin(
              file,
              Optional.of(file.firstName),
              new byte[0],
              TrackedFile.SyncedBy.FILE_OR_DIRECTORY);
      this.<OpenedFile>call(
          "create " + file.firstName,
          fs -> fs.create(directory, file.firstName, 0644, Caller.ROOT, true, false),
          result -> {
            end(file, state, result);
            if (result instanceof Result.Ok<OpenedFile>(OpenedFile created)) {
              file.inode = created.attributes().inode();
            }
          },
          created ->
              use(
                  file,
                  created,
                  () -> {
                    inUse.remove(file);
                    next();
                  }));
    }

    private void unlink(TrackedFile file, Runnable then) {
      Name name = file.last().name.orElseThrow();
      TrackedFile.State state =
          begin(file, Optional.empty(), file.last().content, TrackedFile.SyncedBy.DIRECTORY);
      this.<Done>call(
          "unlink " + name,
          fs -> fs.unlink(directory, name),
          result -> end(file, state, result),
          result -> maybeSyncDirectory(then));
    }

    /** Renames a file to a new name, or over another file. */
    private void rename(TrackedFile file, Runnable then) {
      Name from = file.last().name.orElseThrow();
      Optional<TrackedFile> replaced = events.oneIn(2) ? acquire(mount) : Optional.empty();
      Name to = replaced.flatMap(other -> other.last().name).orElseGet(this::newName);
      TrackedFile.State state =
          begin(file, Optional.of(to), file.last().content, TrackedFile.SyncedBy.DIRECTORY);
      Optional<TrackedFile.State> removed =
          replaced.map(
              other ->
                  begin(
                      other,
                      Optional.empty(),
                      other.last().content,
                      TrackedFile.SyncedBy.DIRECTORY));
      this.<Done>call(
          "rename " + from + " to " + to,
          fs -> fs.rename(directory, from, directory, to, RenameMode.REPLACE),
          result -> {
            end(file, state, result);
            replaced.ifPresent(other -> end(other, removed.orElseThrow(), result));
            replaced.ifPresent(inUse::remove);
          },
          result -> maybeSyncDirectory(then));
    }

    private void maybeSyncDirectory(Runnable then) {
      if (!events.oneIn(callsPerFsync)) {
        then.run();
        return;
      }
      long began = events.moment();
      this.<Done>call(
          "fsync of the directory",
          fs -> fs.fsyncDirectory(directory),
          result -> {
            if (result instanceof Result.Ok<Done>) {
              history.files.forEach(
                  file ->
                      file.synced(mount, TrackedFile.SyncedBy.DIRECTORY, began, events.moment()));
            }
          },
          result -> then.run());
    }

    // ---- content

    private void use(TrackedFile file, Result<OpenedFile> opened, Runnable then) {
      if (opened instanceof Result.Ok<OpenedFile>(OpenedFile handle)) {
        use(file, handle.handle(), events.random.nextInt(1, 8), then);
      } else {
        then.run();
      }
    }

    /** Makes so many random changes, and closes the file. */
    private void use(TrackedFile file, long handle, int count, Runnable closed) {
      if (count == 0 || isStopped || file.isAtRisk()) {
        close(file, handle, closed);
        return;
      }
      Runnable next = () -> use(file, handle, count - 1, closed);
      Runnable then = events.oneIn(callsPerFsync) ? () -> fsync(file, handle, next) : next;
      int size = file.last().content.length;
      int from =
          events.oneIn(3) ? 0 : events.random.nextInt(Math.min(MAX_FILE_BYTES, size + 3_000));
      int length = 1 + events.random.nextInt(events.oneOf(WRITE_BYTES));
      int what = events.random.nextInt(16);
      if (what == 0 && file.last().name.isPresent()) {
        unlink(file, then);
      } else if (what < 3) {
        changeContent(
            file,
            handle,
            "truncate to " + from,
            Arrays.copyOf(file.last().content, from),
            fs -> fs.truncate(file.inode, from),
            then);
      } else if (what == 3) {
        byte[] content = file.last().content.clone();
        Arrays.fill(content, Math.min(from, size), Math.min(from + length, size), (byte) 0);
        changeContent(
            file,
            handle,
            "punch " + from + "+" + length,
            content,
            fs -> fs.punch(handle, from, length, false),
            then);
      } else if (what < 7 && size + length <= MAX_FILE_BYTES) {
        write(file, handle, size, length, true, then);
      } else {
        write(file, handle, from, Math.min(length, MAX_FILE_BYTES - from), false, then);
      }
    }

    private void write(
        TrackedFile file, long handle, int from, int length, boolean appends, Runnable then) {
      byte value = (byte) (1 + ++numbers % 127);
      byte[] content =
          Arrays.copyOf(file.last().content, Math.max(file.last().content.length, from + length));
      Arrays.fill(content, from, from + length, value);
      MemorySegment bytes = MemorySegment.ofArray(new byte[length]).fill(value);
      String range = " " + from + "+" + length + " value " + value;
      if (appends) {
        changeContent(
            file,
            handle,
            "append" + range,
            content,
            fs ->
                fs.append(handle, bytes, false, WriteMode.BACK)
                    .thenApply(result -> checkPlace(file, result, from)),
            then);
      } else {
        changeContent(
            file,
            handle,
            "write" + range,
            content,
            fs -> fs.write(handle, from, bytes, false),
            then);
      }
    }

    /** An append that was repeated may leave a gap, which the history does not model. */
    private Result<Long> checkPlace(TrackedFile file, Result<Long> appended, long expected) {
      if (!appended.equals(Result.ok(expected))) {
        file.markAtRisk(events.moment());
      }
      return appended;
    }

    private <T> void changeContent(
        TrackedFile file,
        long handle,
        String what,
        byte[] content,
        Function<VolumeFileSystem, CompletionStage<Result<T>>> call,
        Runnable then) {
      TrackedFile.State state = begin(file, file.last().name, content, TrackedFile.SyncedBy.FILE);
      call(
          what + " of " + file.inode,
          call,
          result -> {
            mount.written(handle);
            end(file, state, result);
          },
          result -> then.run());
    }

    private void fsync(TrackedFile file, long handle, Runnable then) {
      long began = events.moment();
      boolean isDataOnly = events.oneIn(2);
      this.<Done>call(
          "fsync " + file.inode,
          fs -> isDataOnly ? fs.fdatasync(handle) : fs.fsync(handle),
          result -> {
            checkOutcome(file, result);
            file.synced(mount, TrackedFile.SyncedBy.FILE, began, events.moment());
          },
          result -> then.run());
    }

    private void close(TrackedFile file, long handle, Runnable then) {
      this.<Done>call(
          "flush " + file.inode,
          fs -> fs.flush(handle),
          result -> checkOutcome(file, result),
          flushed ->
              this.<Done>call(
                  "release " + file.inode,
                  fs -> fs.release(handle),
                  result -> mount.released(handle),
                  released -> then.run()));
    }
  }
}
