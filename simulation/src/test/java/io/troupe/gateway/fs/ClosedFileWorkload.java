package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.gateway.fs.ClosedFileHistory.Interval;
import io.troupe.gateway.fs.ClosedFileHistory.Path;
import io.troupe.gateway.fs.ClosedFileHistory.Session;
import io.troupe.testkit.SimEventLoop;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The programs of a {@link ClosedFileSim}, one on each machine. The first works in bursts, as
 * {@code cp -r} does. The others act every few seconds, and so meet its buffered changes. A program
 * gives up a task at its first error, and records its calls in a {@link ClosedFileHistory}.
 */
final class ClosedFileWorkload implements ClusterFaultInjector.Workload {
  private static final int TASKS_OF_THE_BUSY_MOUNT = 16;
  private static final int TASKS_OF_A_QUIET_MOUNT = 6;
  private static final List<Name> CONTENDED = List.of(Name.of("a"), Name.of("b"), Name.of("c"));
  private static final Name CONTENDED_DIRECTORY = Name.of("sub");

  /** Larger than any file whose close returns before the OSDs have its data. */
  private static final int LARGE_WRITE_BYTES = 66 << 10;

  /** The kinds of work from which a program picks its next step. Every run copies and reads. */
  enum Task {
    /** Creates a file under a new name. */
    COPY,
    /** Lists a directory, and reads one of its files. */
    READ,
    /** Creates a file, and writes it a second or two later: {@code slow-command > out}. */
    REDIRECT,
    /** Creates or truncates one of the names that all mounts use, and writes it. */
    OVERWRITE,
    /** Appends to a file. */
    APPEND,
    /** Writes a new file, and renames it to one of the names that all mounts use. */
    SAVE,
    /** Renames a file to a new name. */
    MOVE,
    UNLINK,
    /** Writes to a name that another machine has just changed, perhaps only in its buffer. */
    COLLIDE,
    /** Creates a directory, in which the program then creates its files. */
    MAKE_DIRECTORY,
    /** Removes the directory that all mounts use, if it is empty. */
    REMOVE_DIRECTORY,
    /** Syncs the whole mount. */
    SYNC
  }

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final ClosedFileHistory history;
  private final List<Task> tasks = new ArrayList<>(List.of(Task.COPY, Task.READ));
  private final List<Program> programs = new ArrayList<>();

  /** Writes are multiples of this, which in some runs is no multiple of a block. */
  private final int unitBytes;

  /** The quiet mounts mostly write to the names that the busy one has changed last. */
  private final boolean seeksConflicts;

  private int names;

  ClosedFileWorkload(ClusterSim cluster, ClosedFileHistory history, boolean seeksConflicts) {
    this.seeksConflicts = seeksConflicts;
    this.cluster = cluster;
    this.events = cluster.events;
    this.history = history;
    this.unitBytes = events.oneIn(2) ? ClusterSim.OBJECT_BYTES : 1_500;
    Arrays.stream(Task.values()).filter(task -> events.chance(35)).forEach(tasks::add);
    if (seeksConflicts) {
      tasks.addAll(List.of(Task.UNLINK, Task.SAVE, Task.MOVE));
    }
    cluster.mounts.forEach(mount -> programs.add(new Program(mount)));
    events.trace(tasks);
  }

  @Override
  public void start(SimMount mount) {
    Program program = programs.get(mount.number);
    program.isMounted = true;
    program.isRunning = true;
    program.directory = cluster.directory;
    program.next();
  }

  @Override
  public void machineDied(SimMount mount) {
    programs.get(mount.number).isMounted = false;
    history.machineDied(mount.number);
  }

  @Override
  public boolean isMounted(SimMount mount) {
    return programs.get(mount.number).isMounted;
  }

  boolean isDone() {
    for (Program program : programs) {
      if (!program.isMounted || program.isRunning) {
        return false;
      }
    }
    return true;
  }

  private final class Program {
    private final SimMount mount;
    private final boolean isBusy;
    private int tasksLeft;
    private boolean isMounted;
    private boolean isRunning;

    /** The directory for files with new names. */
    private long directory;

    private final List<Path> changed = new ArrayList<>();
    private Optional<Path> lastWritten = Optional.empty();

    Program(SimMount mount) {
      this.mount = mount;
      this.isBusy = mount.number == 0;
      this.tasksLeft = isBusy ? TASKS_OF_THE_BUSY_MOUNT : TASKS_OF_A_QUIET_MOUNT;
    }

    private void next() {
      if (tasksLeft == 0) {
        isRunning = false;
        return;
      }
      tasksLeft--;
      int pauseMillis = isBusy ? (events.oneIn(8) ? 2_500 : 5) : (events.oneIn(3) ? 50 : 4_000);
      mount.within(pauseMillis, () -> run(nextTask()));
    }

    private Task nextTask() {
      if (seeksConflicts && !isBusy && !events.oneIn(3)) {
        return Task.COLLIDE;
      }
      Task usual = isBusy ? Task.COPY : Task.READ;
      return events.oneIn(4) ? usual : events.oneOf(tasks);
    }

    private void run(Task task) {
      events.trace(mount, task);
      switch (task) {
        case COPY -> store(newPath(), false, false, this::next);
        case READ -> pick(this::read);
        case REDIRECT -> store(newPath(), false, true, this::next);
        case OVERWRITE -> store(contendedPath(), true, false, this::next);
        case APPEND -> pick(path -> store(path, false, false, this::next));
        case SAVE -> {
          Path temporary = newPath();
          store(temporary, false, false, () -> rename(temporary, contendedPath()));
        }
        case MOVE -> pick(path -> rename(path, newPath()));
        case UNLINK -> pick(this::unlink);
        case COLLIDE -> store(recentPathOfAnother(), events.oneIn(4), false, this::next);
        case MAKE_DIRECTORY -> makeDirectory();
        case REMOVE_DIRECTORY -> removeDirectory();
        case SYNC -> sync();
      }
    }

    private Path newPath() {
      return new Path(directory, Name.of("f" + ++names));
    }

    private Path contendedPath() {
      return new Path(cluster.directory, events.oneOf(CONTENDED));
    }

    /** Only its own machine knows a directory whose creation is buffered. */
    private Path recentPathOfAnother() {
      List<Path> paths =
          programs.get(isBusy ? 1 : 0).changed.reversed().stream()
              .filter(path -> path.directory() == cluster.directory)
              .limit(3)
              .toList();
      return paths.isEmpty() ? contendedPath() : events.oneOf(paths);
    }

    // ---- calls

    private <T> void call(
        String what,
        Function<VolumeFileSystem, CompletionStage<Result<T>>> call,
        Consumer<Result<T>> then) {
      events.trace(mount, what);
      mount.call(
          call,
          (Result<T> result) -> {
            events.trace(mount, what, "->", result);
            then.accept(result);
            cluster.returned(result);
          });
    }

    /** Continues a task with the value of a call, or gives the task up. */
    private <T> Consumer<Result<T>> ifOk(Consumer<T> then) {
      return result -> {
        if (result instanceof Result.Ok<T>(T value)) {
          then.accept(value);
        } else {
          next();
        }
      };
    }

    /** The kernel looks each name up before it uses or changes it. */
    private void lookup(Path path, Consumer<Optional<Attributes>> then) {
      call(
          "lookup " + path,
          fs -> fs.lookup(path.directory(), path.name()),
          (Result<Attributes> result) -> {
            if (result instanceof Result.Ok<Attributes>(Attributes found)) {
              then.accept(Optional.of(found));
            } else if (result instanceof Result.Failed<?> f && f.errno() == Errno.ENOENT) {
              then.accept(Optional.empty());
            } else {
              directory = cluster.directory;
              next();
            }
          });
    }

    private void lookupExisting(Path path, Consumer<Attributes> then) {
      lookup(path, found -> found.ifPresentOrElse(then, this::next));
    }

    private void release(long handle, Runnable then) {
      call(
          "release " + handle,
          fs -> fs.release(handle),
          (Result<Done> result) -> {
            mount.released(handle);
            then.run();
          });
    }

    // ---- choosing and reading files

    private void pick(Consumer<Path> then) {
      if (lastWritten.isPresent() && events.oneIn(isBusy ? 2 : 6)) {
        then.accept(lastWritten.get());
      } else {
        pickIn(cluster.directory, then);
      }
    }

    private void pickIn(long parent, Consumer<Path> then) {
      call(
          "list " + parent,
          fs -> fs.readDirectory(parent, 0, 1_000),
          ifOk(
              (DirectoryPage page) -> {
                if (page.entries().isEmpty()) {
                  next();
                  return;
                }
                DirectoryEntry entry = events.oneOf(page.entries());
                if (entry.attributes().isDirectory()) {
                  pickIn(entry.attributes().inode(), then);
                } else {
                  then.accept(new Path(parent, entry.name()));
                }
              }));
    }

    private void read(Path path) {
      lookupExisting(
          path,
          found ->
              call("open " + found.inode(), fs -> fs.open(found.inode(), false), ifOk(this::read)));
    }

    private void read(OpenedFile file) {
      long inode = file.attributes().inode();
      mount.opened(file.handle(), inode);
      Deque<byte[]> buffers = new ArrayDeque<>(); // each process has its own
      call(
          "read " + inode,
          fs -> {
            buffers.push(new byte[(int) file.attributes().sizeBytes() + unitBytes]);
            Arrays.fill(buffers.element(), ClosedFileHistory.UNREADABLE);
            return fs.read(file.handle(), 0, MemorySegment.ofArray(buffers.element()));
          },
          (Result<Integer> result) -> {
            if (result instanceof Result.Ok<Integer>(Integer length)) {
              history.checkRead(inode, Arrays.copyOf(buffers.element(), length));
            }
            mount.within(events.oneIn(6) ? 5_000 : 1, () -> release(file.handle(), this::next));
          });
    }

    // ---- writing files

    /** Opens or creates a file, writes at its end and closes it. */
    private void store(Path path, boolean truncates, boolean isSlow, Runnable afterClose) {
      Session session = history.begin(mount.number, path);
      Consumer<OpenedFile> opened =
          file -> {
            mount.opened(file.handle(), file.attributes().inode());
            Output output = new Output(session, file.handle(), afterClose);
            int end = (int) file.attributes().sizeBytes();
            lastWritten = Optional.of(path);
            changed.add(path);
            mount.within(isSlow ? 2_500 : 1, () -> output.write(end, events.random.nextInt(1, 4)));
          };
      lookup(
          path,
          found -> {
            if (found.isPresent()) {
              open(session, found.get().inode(), truncates, opened);
            } else {
              create(session, path, opened);
            }
          });
    }

    private void create(Session session, Path path, Consumer<OpenedFile> then) {
      call(
          "create " + path,
          fs -> fs.create(path.directory(), path.name(), 0644, Caller.ROOT, true, false),
          ifOk(
              (OpenedFile file) -> {
                history.created(session, file.attributes().inode());
                then.accept(file);
              }));
    }

    private void open(Session session, long inode, boolean truncates, Consumer<OpenedFile> then) {
      history.found(session, inode);
      Optional<Interval> truncate =
          truncates ? Optional.of(history.truncate(session)) : Optional.empty();
      call(
          (truncates ? "open and truncate " : "open ") + inode,
          fs -> fs.open(inode, truncates),
          (Result<OpenedFile> result) -> {
            truncate.ifPresent(history::end);
            ifOk(then).accept(result);
          });
    }

    /** A file that is open for writing. */
    private final class Output {
      private final Session session;
      private final long handle;
      private final Runnable afterClose;

      Output(Session session, long handle, Runnable afterClose) {
        this.session = session;
        this.handle = handle;
        this.afterClose = afterClose;
      }

      void write(int from, int writesLeft) {
        int to =
            from + (events.oneIn(60) ? LARGE_WRITE_BYTES : events.random.nextInt(1, 3) * unitBytes);
        byte[] data = history.write(session, from, to);
        call(
            "write " + session + " " + from + "-" + to + " value " + Byte.toUnsignedInt(data[0]),
            fs -> fs.write(handle, from, MemorySegment.ofArray(data), false),
            (Result<Integer> result) -> {
              Arrays.fill(data, ClosedFileHistory.UNREADABLE); // the kernel reuses its buffer
              mount.written(handle);
              if (result instanceof Result.Failed<?>) {
                close(false, false);
              } else if (writesLeft > 1) {
                mount.within(1, () -> write(to, writesLeft - 1));
              } else if (events.oneIn(12)) {
                fsyncAndClose();
              } else {
                close(true, false);
              }
            });
      }

      private void fsyncAndClose() {
        call(
            "fsync " + session,
            fs -> fs.fsync(handle),
            (Result<Done> result) -> close(result instanceof Result.Ok<?>, true));
      }

      private void close(boolean hadNoError, boolean wasFsynced) {
        call(
            "close " + session,
            fs -> fs.flush(handle),
            (Result<Done> result) -> {
              if (hadNoError && result instanceof Result.Ok<?>) {
                history.closed(session, wasFsynced);
                release(handle, afterClose);
              } else {
                release(handle, Program.this::next);
              }
            });
      }
    }

    // ---- names

    private void unlink(Path path) {
      changed.add(path);
      lookupExisting(
          path,
          found ->
              remove(
                  "unlink " + path,
                  history.aimedAt(found.inode(), history.unlink(path)),
                  fs -> fs.unlink(path.directory(), path.name())));
    }

    private void rename(Path from, Path to) {
      changed.add(to);
      Consumer<Optional<Attributes>> rename =
          replaced ->
              remove(
                  "rename " + from + " to " + to,
                  history.aimedAt(
                      replaced.map(Attributes::inode).orElse(0L), history.rename(from, to)),
                  fs ->
                      fs.rename(
                          from.directory(),
                          from.name(),
                          to.directory(),
                          to.name(),
                          RenameMode.REPLACE));
      lookupExisting(
          from,
          found ->
              lookup(to, target -> rename.accept(target.filter(t -> t.inode() != found.inode()))));
    }

    private void remove(
        String what,
        Interval interval,
        Function<VolumeFileSystem, CompletionStage<Result<Done>>> call) {
      call(
          what,
          call,
          result -> {
            history.end(interval);
            next();
          });
    }

    private void makeDirectory() {
      Name name = events.oneIn(2) ? CONTENDED_DIRECTORY : Name.of("d" + ++names);
      Path path = new Path(cluster.directory, name);
      Consumer<Attributes> enter =
          attributes -> {
            directory = attributes.inode();
            next();
          };
      Runnable make =
          () ->
              call(
                  "mkdir " + path,
                  fs -> fs.makeDirectory(path.directory(), name, 0755, Caller.ROOT),
                  ifOk(
                      (Attributes made) -> {
                        history.createdDirectory(mount.number, path, made.inode());
                        enter.accept(made);
                      }));
      lookup(path, found -> found.ifPresentOrElse(enter, make));
    }

    private void removeDirectory() {
      Path path = new Path(cluster.directory, CONTENDED_DIRECTORY);
      lookupExisting(
          path,
          found ->
              call(
                  "rmdir " + path,
                  fs -> fs.removeDirectory(path.directory(), path.name()),
                  (Result<Done> result) -> {
                    directory = cluster.directory;
                    next();
                  }));
    }

    private void sync() {
      long began = events.moment();
      call(
          "sync",
          VolumeFileSystem::sync,
          ifOk(
              (Done done) -> {
                history.synced(mount.number, began);
                next();
              }));
    }
  }
}
