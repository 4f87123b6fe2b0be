package io.troupe.fuse;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.time.Deadline;
import io.troupe.fuse.libc.FileDescriptorSyscalls;
import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.mount.MountPointValidator;
import io.troupe.fuse.mount.Mounter;
import io.troupe.fuse.mount.StagingMountPoint;
import io.troupe.fuse.mount.SysfsFuseConnection;
import io.troupe.fuse.mount.UnmountHelperRegistration;
import io.troupe.fuse.ops.FuseOperationDispatcher;
import io.troupe.fuse.ops.KernelCachePolicy;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseInitRequest;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.protocol.RootInodeMapping;
import io.troupe.fuse.takeover.HandoverFileDescriptors;
import io.troupe.fuse.takeover.MountHandoverState;
import io.troupe.fuse.takeover.MountRestartCommandLine;
import io.troupe.fuse.takeover.MountSupervisor;
import io.troupe.fuse.takeover.RemountProtocol;
import io.troupe.fuse.transport.FuseChannel;
import io.troupe.fuse.transport.FuseDeviceChannel;
import io.troupe.fuse.transport.FuseRequestPool;
import io.troupe.fuse.transport.FuseRequestReader;
import io.troupe.fuse.transport.PausableRequestHandler;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.Succession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
  private static final Duration MAX_CACHE_VALIDITY = Duration.ofSeconds(3);

  private final Path directory;
  private final FuseSettings settings;
  private final Mounter mounter;
  private final SysfsFuseConnection connection;
  private final FuseOperationDispatcher fuseOperationDispatcher;
  private final FuseRequestPool pool;
  private final List<FuseDeviceChannel> channels;
  private final List<FuseRequestReader> readers;
  private final PausableRequestHandler gate;
  private final CompletableFuture<MountSupervisor> supervisor = new CompletableFuture<>();
  private final AtomicInteger readersLeft;
  private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
  private final CompletableFuture<Void> unmounted = new CompletableFuture<>();
  private volatile Result<Done> flushed = Result.failed(Errno.EIO, "the flush has not finished");

  private FuseMount(
      Path directory,
      FuseSettings settings,
      Mounter mounter,
      SysfsFuseConnection connection,
      FuseOperationDispatcher fuseOperationDispatcher,
      FuseRequestPool pool,
      List<FuseDeviceChannel> channels) {
    this.directory = directory;
    this.settings = settings;
    this.mounter = mounter;
    this.connection = connection;
    this.fuseOperationDispatcher = fuseOperationDispatcher;
    this.pool = pool;
    this.channels = channels;
    this.gate = new PausableRequestHandler(fuseOperationDispatcher);
    this.readers = channels.stream().map(c -> new FuseRequestReader(c, pool, gate)).toList();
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
   * @param successor the next process, which finds a {@link HandoverFileDescriptors}; if empty, the
   *     mount ends with this process
   */
  public static FuseMount mount(
      InodeFileSystem fs,
      Path directory,
      FuseSettings settings,
      Optional<MountRestartCommandLine> successor,
      OnMounted onMounted)
      throws IOException {
    return mount(fs, directory, settings, Mounter.ofThisUser(), successor, onMounted);
  }

  /**
   * Takes over the mount of a process that has died. Applications only notice a pause.
   *
   * @param inherited the inherited state, which must include the FUSE descriptors
   * @param sinceCrash the time since the crash; a remount has already waited for the kernel caches
   */
  public static FuseMount takeOver(
      InodeFileSystem fs,
      HandoverFileDescriptors inherited,
      FuseSettings settings,
      MountRestartCommandLine mountRestartCommand,
      Duration sinceCrash)
      throws IOException, InterruptedException {
    long crashNanos = System.nanoTime() - sinceCrash.toNanos();
    MountHandoverState.MountParameters previous = inherited.state().mount();
    fs.mountedAt(previous.directory());
    FuseOperationDispatcher fuseOperationDispatcher =
        new FuseOperationDispatcher(fs, caching(settings), fs.clock(), settings.setsAccessTimes());
    fuseOperationDispatcher.takeOver(
        inherited.state(), cacheValidity(settings).minusNanos(System.nanoTime() - crashNanos));
    List<FuseDeviceChannel> channels =
        inherited.channels().stream().map(FuseDeviceChannel::of).toList();
    fuseOperationDispatcher.startNotifications(channels.getFirst());
    if (!fuseOperationDispatcher.resend()) {
      throw new MountException(
          "cannot take over the mount on "
              + previous.directory()
              + ": its FUSE connection has ended; mount it again");
    }
    FuseRequestPool pool = new FuseRequestPool(Math.max(settings.requests(), channels.size() + 1));
    FuseMount mount =
        new FuseMount(
            previous.directory(),
            settings,
            Mounter.ofThisUser(),
            new SysfsFuseConnection(previous.device()),
            fuseOperationDispatcher,
            pool,
            channels);
    mount.acceptRemounts(fs);
    mount.supervisor.complete(MountSupervisor.start(inherited, mountRestartCommand));
    mount.start();
    LOG.info("taken over volume={} directory={}", settings.volume(), previous.directory());
    return mount;
  }

  /**
   * Checks the mount point as {@link #mount} does, before the file system has been opened.
   *
   * @throws MountException with the cause and the remedy
   */
  public static void check(Path directory) throws IOException {
    var unused = MountPointValidator.prepare(directory, Mounter.ofThisUser());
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
      Optional<MountRestartCommandLine> successor,
      OnMounted onMounted)
      throws IOException {
    Path path = MountPointValidator.prepare(directory, mounter);
    fs.succession().ifPresent(Succession::begin);
    Optional<StagingMountPoint> staging =
        settings.rootInodeMapping() == RootInodeMapping.TWO
            ? StagingMountPoint.ifPossible(mounter, path)
            : Optional.empty();
    try {
      return mount(fs, path, staging, settings, mounter, successor, onMounted);
    } finally {
      if (staging.isPresent()) {
        staging.get().close();
      }
    }
  }

  private static FuseMount mount(
      InodeFileSystem fs,
      Path path,
      Optional<StagingMountPoint> staging,
      FuseSettings settings,
      Mounter mounter,
      Optional<MountRestartCommandLine> successor,
      OnMounted onMounted)
      throws IOException {
    Path at = staging.map(StagingMountPoint::path).orElse(path);
    fs.mountedAt(path);
    FuseOperationDispatcher fuseOperationDispatcher =
        new FuseOperationDispatcher(fs, caching(settings), fs.clock(), settings.setsAccessTimes());
    RootInodeMapping rootInodeMapping =
        staging.isEmpty() ? RootInodeMapping.ONE : RootInodeMapping.TWO;
    fuseOperationDispatcher.setRoots(rootInodeMapping);
    FuseDeviceChannel first = mounter.mount(at, settings.options());
    List<FuseDeviceChannel> channels = new ArrayList<>();
    channels.add(first);
    FuseRequestPool pool = new FuseRequestPool(settings.requests());
    boolean serving = false;
    try {
      negotiate(
          new FuseRequestReader(first, pool, fuseOperationDispatcher),
          fuseOperationDispatcher,
          path);
      for (int i = 1; i < settings.threads(); i++) {
        channels.add(first.cloneChannel());
      }
      fuseOperationDispatcher.startNotifications(first);
      SysfsFuseConnection connection = SysfsFuseConnection.of(at);
      FuseInitRequest kernel = fuseOperationDispatcher.offer();
      MountHandoverState.MountParameters agreed =
          new MountHandoverState.MountParameters(
              path, connection.device(), kernel.minor(), kernel.flags(), rootInodeMapping);
      Optional<HandoverFileDescriptors> inherited =
          successor.isPresent()
              ? Optional.of(createHandoverState(fuseOperationDispatcher, agreed, channels))
              : Optional.empty();
      FuseMount mount =
          new FuseMount(
              path, settings, mounter, connection, fuseOperationDispatcher, pool, channels);
      mount.acceptRemounts(fs);
      mount.start();
      serving = true;
      mount.publish(
          staging,
          onMounted,
          () ->
              inherited.isPresent()
                  ? MountSupervisor.start(inherited.get(), successor.orElseThrow())
                  : MountSupervisor.start(agreed));
      if (settings.readAheadBytes() > 0) {
        connection.setReadAhead(settings.readAheadBytes());
      }
      LOG.info(
          "mounted volume={} directory={} threads={} {}",
          settings.volume(),
          path,
          settings.threads(),
          fuseOperationDispatcher.describeNegotiation());
      return mount;
    } finally {
      if (!serving) {
        channels.forEach(FuseChannel::close); // first, or umount(2) may wait for a reply
        mounter.unmount(at, true);
        pool.close();
      }
    }
  }

  private static HandoverFileDescriptors createHandoverState(
      FuseOperationDispatcher fuseOperationDispatcher,
      MountHandoverState.MountParameters mount,
      List<FuseDeviceChannel> channels)
      throws IOException {
    boolean resends = (mount.flags() & FuseInitFlags.HAS_RESEND) != 0;
    HandoverFileDescriptors handoverDescriptors =
        HandoverFileDescriptors.create(
            mount, resends ? channels.stream().map(FuseDeviceChannel::fd).toList() : List.of());
    if (resends) {
      fuseOperationDispatcher.recordHandoverState(handoverDescriptors.state());
    }
    return handoverDescriptors;
  }

  private static Duration cacheValidity(FuseSettings s) {
    Duration longest = Collections.max(List.of(s.entryTimeout(), s.attributeTimeout()));
    return Collections.min(List.of(longest, MAX_CACHE_VALIDITY));
  }

  private void acceptRemounts(InodeFileSystem fs) throws IOException {
    RemountHandover handover =
        new RemountHandover(fs, gate, pool, readers.size(), cacheValidity(settings));
    int owner = (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    fuseOperationDispatcher.acceptRemounts(
        new RemountProtocol(owner, id -> handover.start(supervisor, id)));
  }

  private static KernelCachePolicy caching(FuseSettings s) {
    return new KernelCachePolicy(
        KernelCacheTimeout.of(s.entryTimeout()),
        KernelCacheTimeout.of(s.attributeTimeout()),
        KernelCacheTimeout.of(s.negativeTimeout()),
        s.keepCache(),
        s.autoInvalidate());
  }

  /** Handles INIT on the first descriptor. Cloned descriptors are usable only afterwards. */
  private static void negotiate(
      FuseRequestReader reader, FuseOperationDispatcher fuseOperationDispatcher, Path path)
      throws IOException {
    try {
      // Twice: a kernel with a higher major version asks again.
      for (int i = 0; i < 2 && !fuseOperationDispatcher.isReady(); i++) {
        if (!reader.serveOne()) {
          break;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MountException("interrupted while mounting on " + path, e);
    }
    if (!fuseOperationDispatcher.isReady()) {
      throw new MountException(
          "cannot mount on "
              + path
              + ": "
              + fuseOperationDispatcher.describeNegotiation()
              + ", but Troupe needs FUSE 7.31 or newer");
    }
  }

  private interface SupervisorStarter {
    MountSupervisor start() throws IOException;
  }

  /**
   * Makes the mount visible. The supervisor starts last, so that it never revives a hidden mount.
   */
  private void publish(
      Optional<StagingMountPoint> staging, OnMounted onMounted, SupervisorStarter start)
      throws IOException {
    try {
      if (staging.isPresent()) {
        staging.get().moveTo(directory);
      }
      UnmountHelperRegistration.add(directory);
      onMounted.run();
      supervisor.complete(start.start());
    } catch (IOException e) {
      fuseOperationDispatcher.beginOwnUnmount();
      if (connection.isMountedOn(directory)) {
        mounter.unmount(directory, true);
      }
      throw e;
    }
  }

  private void start() {
    fuseOperationDispatcher.mountedOn(directory);
    for (int i = 0; i < readers.size(); i++) {
      FuseRequestReader reader = readers.get(i);
      String name = "fuse-" + settings.volume() + "-" + i;
      // A thread may run a request inline, and block on the disk, only if another keeps reading.
      Thread thread =
          readers.size() > 1
              ? new CallerRunsThread(() -> read(reader), name, true)
              : new Thread(() -> read(reader), name);
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void read(FuseRequestReader reader) {
    try {
      reader.run();
    } finally {
      if (readersLeft.decrementAndGet() == 0) {
        shutDown();
      }
    }
  }

  /** Waits for the requests in flight and frees the resources. Runs on the last reader to exit. */
  private void shutDown() {
    var unused = supervisor.thenAccept(MountSupervisor::close);
    boolean drained = false;
    try {
      drained = pool.awaitAll(settings.unmountTimeout());
      if (!drained) {
        LOG.error(
            "FUSE requests are still in flight {} after the unmount; their buffers are not freed",
            settings.unmountTimeout());
      }
      drained &= fuseOperationDispatcher.shutDown(settings.unmountTimeout());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      // A late reply must not be written to a reused descriptor number. Callers that wait for it,
      // including the unmount, must not block forever.
      if (drained) {
        channels.forEach(FuseChannel::close);
        pool.close();
      } else {
        channels.forEach(FuseChannel::disconnect);
      }
      disconnected.complete(null);
      flushAndReleaseAll();
    }
  }

  private void flushAndReleaseAll() {
    var unused =
        fuseOperationDispatcher
            .flushAndReleaseAll()
            .thenAcceptAsync(
                result -> {
                  flushed = result;
                  flushFailure().ifPresent(LOG::error);
                  LOG.info("unmounted volume={} directory={}", settings.volume(), directory);
                  unmounted.complete(null);
                },
                Thread.ofPlatform().daemon().name("fuse-unmount")::start);
  }

  /** Returns one line for the user, unless the volume is unmounted and its changes are flushed. */
  public Optional<String> flushFailure() {
    return flushed instanceof Result.Failed<Done>(Errno errno, String detail)
        ? Optional.of(
            ("some changes in %s could not be flushed (%s %s); check troupe status, and mount the"
                    + " volume again before this machine restarts, to send those that it has kept")
                .formatted(directory, errno, detail))
        : Optional.empty();
  }

  /** Returns the mount point, with symbolic links resolved. */
  public Path directory() {
    return directory;
  }

  /**
   * Returns a future that completes, on a thread of the mount, once the volume is unmounted, all
   * requests in flight are answered and the last flush has succeeded or failed.
   */
  public CompletableFuture<Void> onUnmounted() {
    return unmounted.copy();
  }

  /**
   * Unmounts the volume. Waits up to the configured timeout while the mount is busy, then detaches
   * it and closes the connection, so that calls on open files fail with ENOTCONN. Data written
   * until then is flushed, however long that takes. Unmounts nothing if the volume is already
   * unmounted, also from outside.
   *
   * @throws IOException if it cannot be unmounted, or with the {@link #flushFailure}
   */
  @Override
  public void close() throws IOException {
    close(Duration.ofNanos(Long.MAX_VALUE));
  }

  /** Like {@link #close()}, but the flush counts as failed if it exceeds a time limit. */
  public void close(Duration flushLimit) throws IOException {
    var unused = supervisor.thenAccept(MountSupervisor::cancelTakeover);
    fuseOperationDispatcher.beginOwnUnmount();
    // After the disconnection, a new mount on the directory may have the same device number.
    if (!disconnected.isDone() && connection.isMountedOn(directory)) {
      UnmountHelperRegistration.remove(directory);
    }
    try {
      if (!unmountedInTime()) {
        LOG.warn(
            "directory={} is still in use after {}: detaching it (lazy unmount)",
            directory,
            settings.unmountTimeout());
        detach();
      }
      if (isDoneWithin(disconnected, settings.unmountTimeout().multipliedBy(3))) {
        isDoneWithin(unmounted, flushLimit);
      } else {
        LOG.error(
            "directory={} is unmounted, but its FUSE session has not ended; a program may still have files open in it",
            directory);
        flushed = flushWithin(flushLimit);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while " + directory + " was being unmounted", e);
    }
    Optional<String> failure = flushFailure();
    if (failure.isPresent()) {
      throw new MountException(failure.get());
    }
  }

  /** Flushes a mount that is still served, for example in another mount namespace. */
  private Result<Done> flushWithin(Duration limit) throws InterruptedException {
    CompletableFuture<Result<Done>> flush = fuseOperationDispatcher.flush();
    return isDoneWithin(flush, limit) ? flush.join() : flushed;
  }

  /**
   * Detaches a busy mount and stops the readers. Each reader exits after one more request, which
   * statfs(2) provokes. The kernel ends the connection once their descriptors are closed.
   */
  private void detach() throws IOException {
    int root = FileDescriptorSyscalls.openPath(directory.toString());
    try {
      mounter.unmount(directory, true);
      readers.forEach(FuseRequestReader::stop);
      int answer = root < 0 ? root : 0;
      while ((answer == 0 || answer == -Errno.EAGAIN.code()) && !disconnected.isDone()) {
        answer = MountSyscalls.probe(root);
      }
    } finally {
      if (root >= 0) {
        FileDescriptorSyscalls.close(root);
      }
    }
  }

  private boolean unmountedInTime() throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(settings.unmountTimeout());
    while (!disconnected.isDone() && connection.isMountedOn(directory)) {
      try {
        mounter.unmount(directory, false);
        return true;
      } catch (Mounter.BusyException e) {
        if (deadline.hasExpired()) {
          return false;
        }
      }
      isDoneWithin(disconnected, BUSY_RETRY);
    }
    return true;
  }

  private static boolean isDoneWithin(CompletableFuture<?> step, Duration limit)
      throws InterruptedException {
    try {
      step.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new AssertionError("unexpected failure while waiting for the mount to end", e);
    }
  }
}
