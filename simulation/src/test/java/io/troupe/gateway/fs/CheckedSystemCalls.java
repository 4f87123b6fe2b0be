package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.mrc.volume.ContendedMetadataModel;
import io.troupe.testkit.SimEventLoop;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The system calls of the programs on one mount. Each call records in the {@link ConsistencyModel}
 * what it changes, and checks what it sees against them. Its continuation runs after a pause.
 */
final class CheckedSystemCalls {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final List<Name> CONTENDED = List.of(Name.of("a"), Name.of("b"));
  private static final int UNIT = FileHistoryChecker.UNIT;

  /** The answers for a file that has been deleted. */
  private static final Set<Errno> GONE = EnumSet.of(Errno.ENOENT, Errno.ESTALE, Errno.EBADF);

  /** The errors that each call checks itself. Any other error needs a fault to explain it. */
  private static final Set<Errno> EXPECTED_ERRORS =
      EnumSet.of(Errno.ENOENT, Errno.ESTALE, Errno.EBADF, Errno.EEXIST);

  /**
   * An open file.
   *
   * @param opened the moment at which the open began
   * @param writes those made through this handle
   */
  record Handle(long number, long inode, long opened, List<FileHistoryChecker.Change> writes) {}

  private static final Pattern LOST_DATA = Pattern.compile("was written at offset (\\d+), but");

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final ConsistencyModel consistencyModel;
  private final SimMount mount;
  private final Consumer<Runnable> pause;

  CheckedSystemCalls(ClusterSim cluster, SimMount mount, Consumer<Runnable> pause) {
    this.cluster = cluster;
    this.events = cluster.events;
    this.consistencyModel = cluster.consistencyModel;
    this.mount = mount;
    this.pause = pause;
  }

  private <T> void call(
      String what,
      Function<VolumeFileSystem, CompletionStage<Result<T>>> call,
      Consumer<Result<T>> reply) {
    events.trace(mount, what, "at", events.moment());
    mount.call(call, checked(what, reply));
  }

  private <T> Consumer<Result<T>> checked(String what, Consumer<Result<T>> reply) {
    return result -> {
      events.trace(mount, what, "->", result);
      try {
        if (result instanceof Result.Failed<T> f
            && !EXPECTED_ERRORS.contains(f.errno())
            && lostOffset(result).isEmpty()) {
          checkFailure(result);
        }
        reply.accept(result);
      } catch (AssertionError e) {
        throw new AssertionError(mount + ": " + what + " -> " + result + ": " + e.getMessage(), e);
      }
      cluster.returned(result);
    };
  }

  /** Checks that the faults so far explain the failure of a call that no deletion can excuse. */
  private void checkFailure(Result<?> result) {
    checkFailure(ownedFile(), false, result);
  }

  /** Checks that a call on a file failed for a reason that the faults so far allow. */
  private void checkFailure(long inode, boolean isOpen, Result<?> result) {
    if (result instanceof Result.Failed<?> f
        && !cluster.clusterFaultInjector.explain(f.errno())
        && !(GONE.contains(f.errno()) && mayBeGone(inode, isOpen))) {
      throw new AssertionError("no fault explains this error");
    }
  }

  private boolean mayBeGone(long inode, boolean isOpen) {
    if (cluster.sharedFiles.contains(inode)) {
      return false;
    }
    return consistencyModel.smallFiles.stream().anyMatch(f -> f.inode() == inode)
        ? consistencyModel.mayBeGone(inode)
        : !isOpen || consistencyModel.mayLoseOpens();
  }

  /** The objects of a deleted file are gone, whatever was synced. */
  private boolean isDeleted(long inode) {
    return mayBeGone(inode, true) && !cluster.mrc.exists(inode);
  }

  // ---- open files

  void open(long inode, Consumer<Optional<Handle>> then) {
    long began = events.moment();
    call(
        "open " + inode,
        fs -> fs.open(inode, false),
        (Result<OpenedFile> result) -> {
          checkFailure(inode, false, result);
          opened(result, began, then);
        });
  }

  private void opened(Result<OpenedFile> result, long began, Consumer<Optional<Handle>> then) {
    if (result instanceof Result.Ok<OpenedFile>(OpenedFile file)) {
      long inode = file.attributes().inode();
      mount.opened(file.handle(), inode);
      checkSize(file.attributes(), began, false); // an open waits for the size recovery
      Handle handle = new Handle(file.handle(), inode, began, new ArrayList<>());
      pause.accept(() -> then.accept(Optional.of(handle)));
    } else {
      pause.accept(() -> then.accept(Optional.empty()));
    }
  }

  void write(Handle handle, int from, int to, Runnable then) {
    FileHistoryChecker content = consistencyModel.content(handle.inode());
    FileHistoryChecker.Change change = content.write(mount.number, from, to);
    change.visibleAt = mount.kind == SimMount.Kind.CLOSE_TO_OPEN ? Long.MAX_VALUE : 0;
    change.atRisk = consistencyModel.mayWritesFail();
    handle.writes().add(change);
    byte[] bytes = new byte[(to - from) * UNIT];
    Arrays.fill(bytes, change.value);
    long beganNanos = events.nanos();
    call(
        "write " + handle.inode() + " " + from + "-" + to + " value " + change.value,
        fs -> fs.write(handle.number(), (long) from * UNIT, MemorySegment.ofArray(bytes), false),
        (Result<Integer> result) -> {
          Arrays.fill(bytes, (byte) -1); // the kernel reuses its buffer
          // A write returns even if the MRC has not taken its report before the time-out.
          change.atRisk |= events.nanos() - beganNanos > cluster.settings.dataTimeout().toNanos();
          content.ended(change, result instanceof Result.Ok<Integer>);
          mount.written(handle.number());
          mount.changed(handle.inode());
          reported(handle, result);
          pause.accept(then);
        });
  }

  /** After an error a program no longer relies on its writes that are at risk. */
  private void reported(Handle handle, Result<?> result) {
    checkFailure(handle.inode(), true, result);
    if (result instanceof Result.Failed<?>) {
      consistencyModel.content(handle.inode()).lossReportedTo(mount.number);
    }
  }

  void read(Handle handle, int from, int to, Runnable then) {
    long since = mount.kind == SimMount.Kind.CLOSE_TO_OPEN ? handle.opened() : events.moment();
    Deque<byte[]> buffers = new ArrayDeque<>(); // each process has its own
    call(
        "read " + handle.inode() + " " + from + "-" + to,
        fs -> {
          buffers.push(new byte[(to - from) * UNIT]);
          Arrays.fill(buffers.element(), (byte) -1);
          return fs.read(
              handle.number(), (long) from * UNIT, MemorySegment.ofArray(buffers.element()));
        },
        (Result<Integer> result) -> {
          lostOffset(result)
              .ifPresentOrElse(
                  offset ->
                      consistencyModel
                          .content(handle.inode())
                          .checkLost((int) (offset / UNIT), since, mount.number),
                  () -> checkFailure(handle.inode(), true, result));
          if (result instanceof Result.Ok<Integer>(Integer length) && !isDeleted(handle.inode())) {
            checkRead(
                consistencyModel.content(handle.inode()), from, buffers.element(), length, since);
          }
          pause.accept(then);
        });
  }

  /** Returns the offset that the error of a read names as lost, which outlasts the fault. */
  static Optional<Long> lostOffset(Result<?> result) {
    Matcher lost = LOST_DATA.matcher(result instanceof Result.Failed<?> f ? f.detail() : "");
    return lost.find() ? Optional.of(Long.parseLong(lost.group(1))) : Optional.empty();
  }

  private void checkRead(
      FileHistoryChecker content, int from, byte[] bytes, int length, long since) {
    long end = (long) from * UNIT + length;
    content.checkSizeSeen(
        length > 0 ? end : 0, length < bytes.length ? end : Long.MAX_VALUE, since, mount.number);
    for (int at = 0; at < length; at += UNIT) {
      content.check(from + at / UNIT, bytes[at], since, mount.number);
      if (bytes[at + UNIT - 1] != bytes[at]) {
        content.check(from + at / UNIT, bytes[at + UNIT - 1], since, mount.number);
      }
    }
  }

  void fsync(Handle handle, Runnable then) {
    long began = events.moment();
    boolean isDataOnly = events.oneIn(2);
    call(
        (isDataOnly ? "fdatasync " : "fsync ") + handle.inode(),
        fs -> isDataOnly ? fs.fdatasync(handle.number()) : fs.fsync(handle.number()),
        (Result<Done> result) -> {
          reported(handle, result);
          if (result instanceof Result.Ok<Done>) {
            consistencyModel.synced(mount, handle.inode(), began);
            cluster.fsynced();
          }
          pause.accept(then);
        });
  }

  /** Sends FLUSH and then RELEASE, as the kernel does. */
  void close(Handle handle, Runnable then) {
    long began = events.moment();
    call(
        "flush " + handle.inode(),
        fs -> fs.flush(handle.number()),
        (Result<Done> result) -> {
          reported(handle, result);
          if (result instanceof Result.Ok<Done>) {
            closed(handle, began);
          }
          call(
              "release " + handle.inode(),
              fs -> fs.release(handle.number()),
              (Result<Done> released) -> {
                mount.released(handle.number());
                reported(handle, released);
                pause.accept(then);
              });
        });
  }

  private void closed(Handle handle, long began) {
    for (FileHistoryChecker.Change write : handle.writes()) {
      write.closedAt = events.moment();
      write.visibleAt = Math.min(write.visibleAt, write.closedAt);
    }
    if (cluster.scenario.durability() == MetadataDurability.ALWAYS) {
      FileHistoryChecker content = consistencyModel.content(handle.inode());
      content.tick();
      content.synced(mount.number, began);
    }
  }

  void truncate(Handle handle, int units, Runnable then) {
    long inode = handle.inode();
    FileHistoryChecker content = consistencyModel.content(inode);
    FileHistoryChecker.Change change = content.truncate(mount.number, units);
    call(
        "truncate " + inode + " " + units,
        fs -> fs.truncate(inode, (long) units * UNIT),
        (Result<Attributes> result) -> {
          checkFailure(inode, true, result);
          if (result instanceof Result.Ok<Attributes>) {
            content.ended(change, true); // after an error it may still take effect
          }
          mount.changed(inode);
          pause.accept(then);
        });
  }

  void punch(Handle handle, int from, int to, Runnable then) {
    FileHistoryChecker content = consistencyModel.content(handle.inode());
    FileHistoryChecker.Change change = content.punch(mount.number, from, to);
    handle.writes().add(change);
    // A punch ends at the size that its client knows, which may lack unreported writes.
    boolean knowsSize = mount.kind != SimMount.Kind.CLOSE_TO_OPEN && content.isAllVisible();
    call(
        "punch " + handle.inode() + " " + from + "-" + to,
        fs -> fs.punch(handle.number(), (long) from * UNIT, (long) (to - from) * UNIT, false),
        (Result<Done> result) -> {
          content.ended(
              change, result instanceof Result.Ok<Done> && knowsSize && content.isAllVisible());
          mount.changed(handle.inode());
          reported(handle, result);
          pause.accept(then);
        });
  }

  // ---- attributes

  void stat(long inode, boolean isOpen, Runnable then) {
    long began = events.moment();
    Optional<Attributes> cached = mount.cachedAttributes(inode);
    if (cached.isPresent()) {
      events.trace(mount, "stat", inode, "from the kernel's cache", cached);
      checkAttributes(cached.get(), began);
      pause.accept(then);
      return;
    }
    // Only the client's answers are linearizable: a kernel drops old ones before the change
    // returns.
    Consumer<Integer> owner =
        inode == ownedFile()
            ? begin(ContendedMetadataModel.Kind.LOOK, ContendedMetadataModel.OWNER, 0)
            : uid -> {};
    events.trace(mount, "stat", inode, "at", began);
    mount.getAttributes(
        inode,
        checked(
            "stat " + inode,
            result -> {
              checkFailure(inode, isOpen, result);
              if (result instanceof Result.Ok<Attributes>(Attributes a)) {
                owner.accept(a.uid());
                checkAttributes(a, began);
              }
              pause.accept(then);
            }));
  }

  private long ownedFile() {
    return cluster.sharedFiles.getFirst();
  }

  private void checkAttributes(Attributes a, long since) {
    checkSize(a, since);
    if (a.inode() == ownedFile()) {
      consistencyModel.owner.check(0, (byte) a.uid(), since, mount.number);
    }
  }

  private void checkSize(Attributes a, long since) {
    checkSize(a, since, consistencyModel.mayShowOldSize.contains(a.inode()));
  }

  private void checkSize(Attributes a, long since, boolean mayBeOld) {
    if (a.isRegular() && !isDeleted(a.inode())) {
      long atMost = mayBeOld ? Long.MAX_VALUE : a.sizeBytes();
      consistencyModel.content(a.inode()).checkSizeSeen(a.sizeBytes(), atMost, since, mount.number);
    }
  }

  void chown(Runnable then) {
    FileHistoryChecker.Change change = consistencyModel.owner.write(mount.number, 0, 1);
    int uid = Byte.toUnsignedInt(change.value);
    // A chown that is resent after a takeover is executed again.
    Deque<Consumer<Integer>> attempts = new ArrayDeque<>();
    call(
        "chown " + uid,
        fs -> {
          attempts.push(begin(ContendedMetadataModel.Kind.SET, ContendedMetadataModel.OWNER, uid));
          return fs.setAttributes(ownedFile(), AttributeChange.NONE.withUid(uid));
        },
        (Result<Attributes> result) -> {
          checkFailure(result);
          if (result instanceof Result.Ok<Attributes>) {
            attempts.element().accept(ContendedMetadataModel.DONE);
            consistencyModel.owner.ended(change, true);
          }
          mount.changed(ownedFile());
          pause.accept(then);
        });
  }

  // ---- two names that all mounts contend for; the owner of a file identifies it

  private Consumer<Integer> begin(ContendedMetadataModel.Kind kind, int nameIndex, int value) {
    return consistencyModel.names.begin(
        mount.toString(), new ContendedMetadataModel.Op(kind, nameIndex, value));
  }

  private void answer(Consumer<Integer> history, Result<?> result, Errno refusal) {
    if (!(result instanceof Result.Failed<?> f)) {
      history.accept(ContendedMetadataModel.DONE);
    } else if (f.errno() == refusal) {
      history.accept(ContendedMetadataModel.REFUSED);
    } else {
      checkFailure(result);
    }
  }

  void lookup(int nameIndex, Consumer<OptionalLong> then) {
    long began = events.moment();
    Consumer<Integer> history = begin(ContendedMetadataModel.Kind.LOOK, nameIndex, 0);
    call(
        "lookup " + CONTENDED.get(nameIndex),
        fs -> fs.lookup(ROOT, CONTENDED.get(nameIndex)),
        (Result<Attributes> result) -> {
          if (result instanceof Result.Ok<Attributes>(Attributes a)) {
            history.accept(a.uid());
            checkSize(a, began);
            pause.accept(() -> then.accept(OptionalLong.of(a.inode())));
          } else {
            if (isMissing(result)) {
              history.accept(0);
            } else {
              checkFailure(result);
            }
            pause.accept(() -> then.accept(OptionalLong.empty()));
          }
        });
  }

  private static boolean isMissing(Result<?> result) {
    return result instanceof Result.Failed<?> f && f.errno() == Errno.ENOENT;
  }

  void create(int nameIndex, int uid, Consumer<Optional<Handle>> then) {
    long began = events.moment();
    Consumer<Integer> history = begin(ContendedMetadataModel.Kind.MAKE, nameIndex, uid);
    call(
        "create " + CONTENDED.get(nameIndex) + " as " + uid,
        fs -> fs.create(ROOT, CONTENDED.get(nameIndex), 0644, new Caller(uid, 0), true, false),
        (Result<OpenedFile> result) -> {
          // A create that is resent after a fault can find that its file was removed meanwhile.
          if (!(isMissing(result) && cluster.clusterFaultInjector.explain(Errno.EIO))) {
            answer(history, result, Errno.EEXIST);
          }
          opened(result, began, then);
        });
  }

  void unlink(int nameIndex, Runnable then) {
    Consumer<Integer> history = begin(ContendedMetadataModel.Kind.REMOVE, nameIndex, 0);
    call(
        "unlink " + CONTENDED.get(nameIndex),
        fs -> fs.unlink(ROOT, CONTENDED.get(nameIndex)),
        (Result<Done> result) -> {
          answer(history, result, Errno.ENOENT);
          pause.accept(then);
        });
  }

  void rename(int nameIndex, Runnable then) {
    Consumer<Integer> history = begin(ContendedMetadataModel.Kind.RENAME, nameIndex, 0);
    Name from = CONTENDED.get(nameIndex);
    call(
        "rename " + from,
        fs -> fs.rename(ROOT, from, ROOT, CONTENDED.get(1 - nameIndex), RenameMode.REPLACE),
        (Result<Done> result) -> {
          answer(history, result, Errno.ENOENT);
          pause.accept(then);
        });
  }

  // ---- small files, each with a name of its own

  void createSmall(Name name, Consumer<Optional<Handle>> then) {
    long began = events.moment();
    ConsistencyModel.SmallFile file = consistencyModel.creating(mount, name);
    call(
        "lookup " + name,
        // The kernel looks a name up before it creates it.
        fs -> fs.lookup(cluster.directory, name),
        (Result<Attributes> absent) ->
            call(
                "create " + name,
                fs -> fs.create(cluster.directory, name, 0644, Caller.ROOT, true, false),
                (Result<OpenedFile> result) -> {
                  if (result instanceof Result.Ok<OpenedFile>(OpenedFile opened)) {
                    consistencyModel.created(file, opened.attributes().inode());
                  } else if (!file.creation().atRisk) {
                    checkFailure(result);
                  }
                  opened(result, began, then);
                }));
  }

  /**
   * After an error the program has no inode to open, and the create may still be buffered in
   * another mount.
   */
  void lookupSmall(ConsistencyModel.SmallFile file, Runnable then, Runnable afterError) {
    long began = events.moment();
    call(
        "lookup " + file.name(),
        fs -> fs.lookup(cluster.directory, file.name()),
        (Result<Attributes> result) -> {
          if (result instanceof Result.Ok<Attributes>(Attributes a)) {
            checkSmall(file, Optional.of(a), began);
          } else if (isMissing(result)) {
            checkSmall(file, Optional.empty(), began);
          } else {
            checkFailure(result);
            pause.accept(afterError);
            return;
          }
          pause.accept(then);
        });
  }

  private void checkSmall(ConsistencyModel.SmallFile file, Optional<Attributes> found, long since) {
    if (found.isPresent()) {
      assertThat(found.get().inode()).as("inode of %s", file.name()).isEqualTo(file.inode());
      checkSize(found.get(), since);
    } else if (file.creation().mustBeVisibleAt(since)) {
      throw new AssertionError(file.name() + " is missing since " + since + ": " + file.creation());
    }
  }

  void listSmall(Runnable then) {
    listSmall(then, then);
  }

  void listSmall(Runnable then, Runnable afterError) {
    long began = events.moment();
    call(
        "list",
        fs -> fs.readDirectory(cluster.directory, 0, 1_000),
        (Result<DirectoryPage> result) -> {
          checkFailure(result);
          if (result instanceof Result.Ok<DirectoryPage>(DirectoryPage page) && page.last()) {
            Map<Name, Attributes> listed = new HashMap<>();
            page.entries().forEach(entry -> listed.put(entry.name(), entry.attributes()));
            for (ConsistencyModel.SmallFile file : consistencyModel.smallFiles) {
              checkSmall(file, Optional.ofNullable(listed.get(file.name())), began);
            }
          }
          pause.accept(result instanceof Result.Ok<DirectoryPage> ? then : afterError);
        });
  }

  void fsyncDirectory(Runnable then) {
    long began = events.moment();
    call(
        "fsync of the directory",
        fs -> fs.fsyncDirectory(cluster.directory),
        (Result<Done> result) -> {
          checkFailure(result);
          if (result instanceof Result.Ok<Done>) {
            consistencyModel.syncedDirectory(mount, began);
          }
          pause.accept(then);
        });
  }
}
