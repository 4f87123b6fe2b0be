package io.troupe.fuse;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.estate.Estate;
import io.troupe.fuse.estate.Inheritance;
import io.troupe.fuse.estate.Keeper;
import io.troupe.fuse.estate.RemountRequests;
import io.troupe.fuse.estate.Successor;
import io.troupe.fuse.libc.Descriptors;
import io.troupe.fuse.libc.Mounts;
import io.troupe.fuse.mount.Backstage;
import io.troupe.fuse.mount.Connection;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.mount.MountPoint;
import io.troupe.fuse.mount.Mounter;
import io.troupe.fuse.ops.Caching;
import io.troupe.fuse.ops.Operations;
import io.troupe.fuse.protocol.InitFlags;
import io.troupe.fuse.protocol.InitIn;
import io.troupe.fuse.protocol.Roots;
import io.troupe.fuse.protocol.Validity;
import io.troupe.fuse.transport.Channel;
import io.troupe.fuse.transport.DeviceChannel;
import io.troupe.fuse.transport.Reader;
import io.troupe.fuse.transport.RequestGate;
import io.troupe.fuse.transport.RequestPool;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.Succession;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mounted volume. It is served until it is unmounted, by {@link #close} or from outside ({@code
 * umount}, {@code fusermount3 -u}). Its threads are daemons: they do not keep a process alive.
 */
public final class FuseMount implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FuseMount.class);

  private static final Duration BUSY_RETRY = Duration.ofMillis(50);

  /** The maximum duration of a delegation lease. */
  private static final Duration LONGEST_VALID = Duration.ofSeconds(3);

  private final Path directory;
  private final FuseSettings settings;
  private final Mounter mounter;
  private final Connection connection;
  private final Operations operations;
  private final RequestPool pool;
  private final List<DeviceChannel> channels;
  private final List<Reader> readers;
  private final RequestGate gate;
  private final CompletableFuture<Keeper> keeper = new CompletableFuture<>();
  private final AtomicInteger readersLeft;
  private final CompletableFuture<Void> unmounted = new CompletableFuture<>();

  private FuseMount(
      Path directory,
      FuseSettings settings,
      Mounter mounter,
      Connection connection,
      Operations operations,
      RequestPool pool,
      List<DeviceChannel> channels) {
    this.directory = directory;
    this.settings = settings;
    this.mounter = mounter;
    this.connection = connection;
    this.operations = operations;
    this.pool = pool;
    this.channels = channels;
    this.gate = new RequestGate(operations);
    this.readers = channels.stream().map(c -> new Reader(c, pool, gate)).toList();
    this.readersLeft = new AtomicInteger(channels.size());
  }

  /**
   * Mounts a file system whose root is inode 1, and returns when it is usable. A stale Troupe mount
   * that a killed process has left on the directory is detached first.
   *
   * @throws MountException if mounting fails; the message gives the cause and the remedy
   */
  public static FuseMount mount(InodeFileSystem fs, Path directory, FuseSettings settings)
      throws IOException {
    return mount(fs, directory, settings, Mounter.ofThisUser());
  }

  /**
   * Runs once the mount is visible, and before its supervisor process inherits the session and the
   * output of this process. If it throws, the volume is unmounted.
   */
  @FunctionalInterface
  public interface OnMounted {
    void run() throws IOException;
  }

  /**
   * Mounts a file system that can outlive this process.
   *
   * @param successor the next process, which finds an {@link Inheritance}; if empty, the mount ends
   *     with this process
   */
  public static FuseMount mount(
      InodeFileSystem fs,
      Path directory,
      FuseSettings settings,
      Optional<Successor> successor,
      OnMounted onMounted)
      throws IOException {
    return mount(fs, directory, settings, Mounter.ofThisUser(), successor, onMounted);
  }

  /**
   * Takes over the mount of a process that has died. Applications only notice a pause.
   *
   * @param left the inherited state, which must include the FUSE descriptors
   */
  public static FuseMount takeOver(
      InodeFileSystem fs, Inheritance left, FuseSettings settings, Successor successor)
      throws IOException, InterruptedException {
    Estate.Mount was = left.estate().mount();
    Operations operations =
        new Operations(fs, caching(settings), fs.clock(), settings.setsAccessTimes());
    // Entries that the dead process let the kernel cache cannot be recalled, so other clients must
    // wait until they have expired.
    Thread.sleep(
        cacheValidity(settings).minusMillis(ManagementFactory.getRuntimeMXBean().getUptime()));
    operations.takeOver(left.estate());
    List<DeviceChannel> channels = left.channels().stream().map(DeviceChannel::of).toList();
    operations.notifyBy(channels.getFirst());
    if (!operations.resend()) {
      throw new MountException(
          "cannot take the mount on " + was.directory() + " over: it has ended; mount it again");
    }
    RequestPool pool = new RequestPool(Math.max(settings.requests(), channels.size() + 1));
    FuseMount mount =
        new FuseMount(
            was.directory(),
            settings,
            Mounter.ofThisUser(),
            new Connection(was.device()),
            operations,
            pool,
            channels);
    mount.acceptRemounts(fs);
    mount.keeper.complete(Keeper.start(left, successor));
    mount.start();
    LOG.info("taken over volume={} directory={}", settings.volume(), was.directory());
    return mount;
  }

  /**
   * Checks the mount point as {@link #mount} does, before the file system has been opened.
   *
   * @throws MountException with the cause and the remedy
   */
  public static void check(Path directory) throws IOException {
    var unused = MountPoint.prepare(directory, Mounter.ofThisUser());
  }

  static FuseMount mount(InodeFileSystem fs, Path directory, FuseSettings settings, Mounter mounter)
      throws IOException {
    return mount(fs, directory, settings, mounter, Optional.empty(), () -> {});
  }

  private static FuseMount mount(
      InodeFileSystem fs,
      Path directory,
      FuseSettings settings,
      Mounter mounter,
      Optional<Successor> successor,
      OnMounted onMounted)
      throws IOException {
    Path path = MountPoint.prepare(directory, mounter);
    fs.succession().ifPresent(Succession::begin);
    Optional<Backstage> backstage =
        settings.roots() == Roots.TWO ? Backstage.ifPossible(mounter, path) : Optional.empty();
    try {
      return mount(fs, path, backstage, settings, mounter, successor, onMounted);
    } finally {
      if (backstage.isPresent()) {
        backstage.get().close();
      }
    }
  }

  private static FuseMount mount(
      InodeFileSystem fs,
      Path path,
      Optional<Backstage> backstage,
      FuseSettings settings,
      Mounter mounter,
      Optional<Successor> successor,
      OnMounted onMounted)
      throws IOException {
    Path at = backstage.map(Backstage::path).orElse(path);
    Operations operations =
        new Operations(fs, caching(settings), fs.clock(), settings.setsAccessTimes());
    Roots roots = backstage.isEmpty() ? Roots.ONE : Roots.TWO;
    operations.number(roots);
    DeviceChannel first = mounter.mount(at, settings.options());
    List<DeviceChannel> channels = new ArrayList<>();
    channels.add(first);
    RequestPool pool = new RequestPool(settings.requests());
    boolean serving = false;
    try {
      agree(new Reader(first, pool, operations), operations, path);
      for (int i = 1; i < settings.threads(); i++) {
        channels.add(first.another());
      }
      operations.notifyBy(first);
      Connection connection = Connection.of(at);
      InitIn kernel = operations.offer();
      Estate.Mount agreed =
          new Estate.Mount(path, connection.minor(), kernel.minor(), kernel.flags(), roots);
      Optional<Inheritance> left =
          successor.isPresent()
              ? Optional.of(bequeath(operations, agreed, channels))
              : Optional.empty();
      FuseMount mount =
          new FuseMount(path, settings, mounter, connection, operations, pool, channels);
      mount.acceptRemounts(fs);
      mount.start();
      serving = true;
      mount.show(
          backstage,
          onMounted,
          () ->
              left.isPresent()
                  ? Keeper.start(left.get(), successor.orElseThrow())
                  : Keeper.start(agreed));
      if (settings.readAheadBytes() > 0) {
        connection.setReadAhead(settings.readAheadBytes());
      }
      LOG.info(
          "mounted volume={} directory={} threads={} {}",
          settings.volume(),
          path,
          settings.threads(),
          operations.agreement());
      return mount;
    } finally {
      if (!serving) {
        mounter.unmount(at, true);
        channels.forEach(Channel::close);
        pool.close();
      }
    }
  }

  private static Inheritance bequeath(
      Operations operations, Estate.Mount mount, List<DeviceChannel> channels) throws IOException {
    boolean resends = (mount.flags() & InitFlags.HAS_RESEND) != 0;
    Inheritance inheritance =
        Inheritance.begin(
            mount, resends ? channels.stream().map(DeviceChannel::fd).toList() : List.of());
    if (resends) {
      operations.leaveIn(inheritance.estate());
    }
    return inheritance;
  }

  private static Duration cacheValidity(FuseSettings s) {
    Duration longest = Collections.max(List.of(s.entryTimeout(), s.attributeTimeout()));
    return Collections.min(List.of(longest, LONGEST_VALID));
  }

  private void acceptRemounts(InodeFileSystem fs) throws IOException {
    Handover handover = new Handover(fs, gate, pool, readers.size(), cacheValidity(settings));
    int owner = (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    operations.acceptRemounts(new RemountRequests(owner, id -> handover.start(keeper, id)));
  }

  private static Caching caching(FuseSettings s) {
    return new Caching(
        Validity.of(s.entryTimeout()),
        Validity.of(s.attributeTimeout()),
        Validity.of(s.negativeTimeout()),
        s.keepCache(),
        s.autoInvalidate());
  }

  /** Handles INIT on the first descriptor. Cloned descriptors are usable only afterwards. */
  private static void agree(Reader reader, Operations operations, Path path) throws IOException {
    try {
      // Twice: a kernel with a higher major version asks again.
      for (int i = 0; i < 2 && !operations.isReady(); i++) {
        if (!reader.serveOne()) {
          break;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MountException("interrupted while mounting on " + path, e);
    }
    if (!operations.isReady()) {
      throw new MountException(
          "cannot mount on " + path + ": " + operations.agreement() + ", 7.31 is needed");
    }
  }

  private interface KeeperStart {
    Keeper start() throws IOException;
  }

  /**
   * Makes the mount visible. The supervisor starts last, so that it never revives a hidden mount.
   */
  private void show(Optional<Backstage> backstage, OnMounted onMounted, KeeperStart start)
      throws IOException {
    try {
      if (backstage.isPresent()) {
        backstage.get().moveTo(directory);
      }
      onMounted.run();
      keeper.complete(start.start());
    } catch (IOException e) {
      if (connection.isMountedOn(directory)) {
        mounter.unmount(directory, true);
      }
      throw e;
    }
  }

  private void endKeeper() {
    var unused = keeper.thenAccept(Keeper::close);
  }

  private void start() {
    operations.mountedOn(directory);
    for (int i = 0; i < readers.size(); i++) {
      Reader reader = readers.get(i);
      String name = "fuse-" + settings.volume() + "-" + i;
      // A thread may run a request inline, and block on the disk, only if another keeps reading.
      Thread thread =
          readers.size() > 1
              ? new CarryingThread(() -> read(reader), name)
              : new Thread(() -> read(reader), name);
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void read(Reader reader) {
    try {
      reader.run();
    } finally {
      if (readersLeft.decrementAndGet() == 0) {
        end();
      }
    }
  }

  /** Waits for the requests in flight and frees the resources. Runs on the last reader to exit. */
  private void end() {
    endKeeper();
    boolean quiet = false;
    try {
      quiet = pool.awaitAll(settings.unmountTimeout());
      if (!quiet) {
        LOG.error(
            "requests are still in flight after {}; their buffers are not freed",
            settings.unmountTimeout());
      }
      quiet &= operations.isSilentWithin(settings.unmountTimeout());
      abandonOpenFiles();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      // A late reply must not be written to a reused descriptor number. Callers that wait for it,
      // including the unmount, must not block forever.
      if (quiet) {
        channels.forEach(Channel::close);
        pool.close();
      } else {
        channels.forEach(Channel::silence);
      }
      LOG.info("unmounted volume={} directory={}", settings.volume(), directory);
      unmounted.complete(null);
    }
  }

  private void abandonOpenFiles() throws InterruptedException {
    try {
      List<Result<Done>> results =
          operations
              .abandonOpenFiles()
              .get(settings.unmountTimeout().toNanos(), TimeUnit.NANOSECONDS);
      for (Result<Done> result : results) {
        if (result instanceof Result.Failed<Done>(Errno errno, String detail)) {
          LOG.error("some changes could not be synced at unmount: {} {}", errno, detail);
        }
      }
    } catch (TimeoutException e) {
      LOG.error(
          "some changes could not be synced at unmount: no answer within {} s; are all nodes running?",
          settings.unmountTimeout().toSeconds());
    } catch (ExecutionException | CompletionException e) {
      LOG.error("some changes could not be synced at unmount", e);
    }
  }

  /** Returns the mount point, with symbolic links resolved. */
  public Path directory() {
    return directory;
  }

  /**
   * Returns a future that completes, on a thread of the mount, once the volume is unmounted, all
   * requests in flight are answered and the remaining open files are flushed.
   */
  public CompletableFuture<Void> onUnmounted() {
    return unmounted.copy();
  }

  /**
   * Unmounts the volume. Waits up to the configured timeout while the mount is busy, then detaches
   * it and closes the connection, so that calls on open files fail with ENOTCONN. Data written
   * until then is flushed. Does nothing if the volume is already unmounted, also from outside.
   *
   * @throws IOException if it cannot be unmounted
   */
  @Override
  public void close() throws IOException {
    endKeeper(); // a kill during shutdown must not trigger a takeover
    try {
      if (!unmountedInTime()) {
        LOG.warn(
            "directory={} was in use for {}: detaching it", directory, settings.unmountTimeout());
        detach();
      }
      if (!hasEndedWithin(settings.unmountTimeout().multipliedBy(3))) {
        LOG.error("directory={} is detached, but still served", directory);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while " + directory + " was being unmounted", e);
    }
  }

  /**
   * Detaches a busy mount and stops the readers. Each reader exits after one more request, which
   * statfs(2) provokes. The kernel ends the connection once their descriptors are closed.
   */
  private void detach() throws IOException {
    int root = Descriptors.openPath(directory.toString());
    try {
      mounter.unmount(directory, true);
      readers.forEach(Reader::stop);
      int answer = root < 0 ? root : 0;
      while ((answer == 0 || answer == -Errno.EAGAIN.code()) && !unmounted.isDone()) {
        answer = Mounts.probe(root);
      }
    } finally {
      if (root >= 0) {
        Descriptors.close(root);
      }
    }
  }

  private boolean unmountedInTime() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + settings.unmountTimeout().toNanos();
    while (!unmounted.isDone() && connection.isMountedOn(directory)) {
      try {
        mounter.unmount(directory, false);
        return true;
      } catch (Mounter.BusyException e) {
        if (System.nanoTime() > deadline) {
          return false;
        }
      }
      hasEndedWithin(BUSY_RETRY);
    }
    return true;
  }

  private boolean hasEndedWithin(Duration limit) throws InterruptedException {
    try {
      unmounted.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new AssertionError("never completes exceptionally", e);
    }
  }
}
