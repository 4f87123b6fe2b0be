package io.troupe.gateway.fs;

import io.troupe.actors.fs.Name;
import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The programs of a {@link ClusterSim}: two on each mount, which run random {@link Task}s. */
final class ClusterSimWorkload implements ClusterFaultInjector.Workload {
  private static final int PROGRAMS = 2;
  private static final int CALLS_OF_A_BUSY_MOUNT = 64;
  private static final int CALLS_OF_A_QUIET_MOUNT = 20;
  private static final int SMALL_FILE_UNITS = 12;

  /** The kinds of work from which a program picks its next step. */
  enum Task {
    /** Opens one of two files that all mounts use, and writes, reads, truncates and syncs it. */
    SHARED_FILE,
    /** Creates small files, as tar does, or lists and reads them. */
    SMALL_FILES,
    /** Creates files and appends records with an fsync each, or lists and reads the files. */
    LOGS,
    /** Creates, renames and removes two names that all mounts use, and uses the files. */
    NAMES,
    /** Changes and reads the owner of a shared file. */
    OWNER
  }

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final Map<SimMount, Programs> programs = new LinkedHashMap<>();
  private int numbers;

  ClusterSimWorkload(ClusterSim cluster) {
    this.cluster = cluster;
    this.events = cluster.events;
    cluster.mounts.forEach(mount -> programs.put(mount, new Programs(mount)));
  }

  private Programs of(SimMount mount) {
    return Objects.requireNonNull(programs.get(mount));
  }

  @Override
  public void start(SimMount mount) {
    Programs here = of(mount);
    here.isMounted = true;
    here.running = PROGRAMS;
    for (int i = 0; i < PROGRAMS; i++) {
      here.pause(here::next);
    }
  }

  @Override
  public void machineDied(SimMount mount) {
    of(mount).isMounted = false;
  }

  @Override
  public boolean isMounted(SimMount mount) {
    return of(mount).isMounted;
  }

  boolean isDone() {
    for (Programs p : programs.values()) {
      if (!p.isMounted || p.running > 0) {
        return false;
      }
    }
    return true;
  }

  /** Reads all names, sizes and content through one mount. */
  void readEverything(SimMount mount, Runnable then) {
    CheckedSystemCalls calls = new CheckedSystemCalls(cluster, mount, Runnable::run);
    List<Long> files = new ArrayList<>(cluster.sharedFiles);
    cluster.consistencyModel.smallFiles.forEach(file -> files.add(file.inode()));
    calls.lookup(
        0,
        a ->
            calls.lookup(
                1,
                b -> {
                  a.ifPresent(files::add);
                  b.ifPresent(files::add);
                  calls.listSmall(() -> readAll(calls, files, then));
                }));
  }

  private void readAll(CheckedSystemCalls calls, List<Long> files, Runnable then) {
    if (files.isEmpty()) {
      then.run();
    } else {
      Runnable rest = () -> readAll(calls, files.subList(1, files.size()), then);
      readWhole(calls, files.getFirst(), rest);
    }
  }

  private void readWhole(CheckedSystemCalls calls, long inode, Runnable then) {
    int units = cluster.sharedFiles.contains(inode) ? FileHistoryChecker.UNITS : SMALL_FILE_UNITS;
    calls.open(
        inode,
        opened ->
            opened.ifPresentOrElse(
                h -> calls.read(h, 0, units + 1, () -> calls.close(h, then)), then));
  }

  /** The programs of one machine. */
  private final class Programs {
    private final SimMount mount;
    private final CheckedSystemCalls calls;
    private final boolean isBusy;
    private int callsLeft;
    private int running;
    private boolean isMounted;

    Programs(SimMount mount) {
      this.mount = mount;
      this.calls = new CheckedSystemCalls(cluster, mount, this::pause);
      this.isBusy = mount.number == 0 || cluster.scenario.isContended();
      this.callsLeft = isBusy ? CALLS_OF_A_BUSY_MOUNT : CALLS_OF_A_QUIET_MOUNT;
    }

    private void pause(Runnable then) {
      callsLeft--;
      mount.within(events.oneIn(isBusy ? 16 : 3) ? 1_500 : 5, then);
    }

    private void next() {
      if (callsLeft <= 0) {
        running--;
        return;
      }
      switch (events.oneOf(cluster.scenario.tasks())) {
        case SHARED_FILE ->
            calls.open(
                cluster.sharedFiles.get(events.oneIn(4) ? 1 : 0),
                opened -> use(opened, FileHistoryChecker.UNITS, events.random.nextInt(1, 16)));
        case SMALL_FILES -> smallFiles();
        case LOGS -> {
          if (isBusy && !events.oneIn(3)) {
            calls.createSmall(Name.of("f" + ++numbers), created -> log(created, 0));
          } else {
            smallFiles();
          }
        }
        case NAMES -> names(events.random.nextInt(2));
        case OWNER -> {
          if (events.oneIn(3)) {
            calls.chown(this::next);
          } else {
            calls.stat(cluster.sharedFiles.getFirst(), false, this::next);
          }
        }
      }
    }

    /** Makes so many random calls within the first units of a file, and closes it. */
    private void use(Optional<CheckedSystemCalls.Handle> opened, int units, int count) {
      if (opened.isEmpty()) {
        next();
        return;
      }
      CheckedSystemCalls.Handle handle = opened.get();
      if (count == 0) {
        calls.close(handle, this::next);
        return;
      }
      Runnable then = () -> use(opened, units, count - 1);
      int from = events.random.nextInt(units - 1);
      int to = Math.min(units, from + 1 + events.random.nextInt(30));
      int what = events.random.nextInt(12);
      if (what < (isBusy ? 6 : 2)) {
        calls.write(handle, from, to, then);
      } else if (what < 8) {
        calls.read(handle, events.oneIn(2) ? 0 : from, events.oneIn(2) ? units : to, then);
      } else if (what < 10) {
        calls.fsync(handle, then);
      } else if (what == 10 && cluster.scenario.truncates()) {
        if (events.oneIn(4)) {
          calls.punch(handle, from, to, then);
        } else {
          calls.truncate(handle, events.oneIn(5) ? 0 : from, then);
        }
      } else {
        calls.stat(handle.inode(), true, then);
      }
    }

    private void smallFiles() {
      List<ConsistencyModel.SmallFile> known = cluster.consistencyModel.smallFiles;
      int what = events.random.nextInt(12);
      if (known.isEmpty() || what < (isBusy ? 9 : 1)) {
        calls.createSmall(Name.of("f" + ++numbers), this::fill);
      } else if (what == 9) {
        calls.fsyncDirectory(this::next);
      } else if (events.oneIn(2)) {
        int from = events.random.nextInt(known.size());
        List<Long> some = known.stream().skip(from).limit(3).map(f -> f.inode()).toList();
        calls.listSmall(() -> readAll(calls, some, this::next), this::next);
      } else {
        ConsistencyModel.SmallFile file = events.oneIn(3) ? known.getLast() : events.oneOf(known);
        calls.lookupSmall(
            file,
            () -> calls.open(file.inode(), opened -> use(opened, SMALL_FILE_UNITS, 2)),
            this::next);
      }
    }

    private void fill(Optional<CheckedSystemCalls.Handle> created) {
      int units = events.random.nextInt(1, SMALL_FILE_UNITS);
      Runnable close = () -> use(created, SMALL_FILE_UNITS, events.oneIn(8) ? 2 : 0);
      created.ifPresentOrElse(
          h -> calls.write(h, 0, units, events.oneIn(12) ? () -> calls.fsync(h, close) : close),
          this::next);
    }

    private void log(Optional<CheckedSystemCalls.Handle> created, int records) {
      if (created.isEmpty() || records == SMALL_FILE_UNITS - 1 || events.oneIn(12)) {
        use(created, SMALL_FILE_UNITS, events.oneIn(2) ? 0 : 4);
      } else {
        CheckedSystemCalls.Handle file = created.get();
        calls.write(
            file, records, records + 1, () -> calls.fsync(file, () -> log(created, records + 1)));
      }
    }

    /** Looks a name up before it changes it, as the kernel does. */
    private void names(int nameIndex) {
      calls.lookup(
          nameIndex,
          found -> {
            int what = events.random.nextInt(isBusy ? 6 : 12);
            if (what >= 6) {
              next();
            } else if (found.isEmpty()) {
              calls.create(
                  nameIndex, ++numbers, created -> use(created, SMALL_FILE_UNITS, what / 2));
            } else if (what < 3) {
              calls.unlink(nameIndex, this::next);
            } else if (what < 5) {
              calls.lookup(1 - nameIndex, other -> calls.rename(nameIndex, this::next));
            } else {
              calls.open(found.getAsLong(), opened -> use(opened, SMALL_FILE_UNITS, 4));
            }
          });
    }
  }
}
