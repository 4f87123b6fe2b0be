package io.troupe.fuse.mount;

import io.troupe.fuse.libc.FileDescriptorSyscalls;
import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.libc.ProcessSpawner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls umount2(2) on a thread whose private descriptor table has no FUSE connection.
 *
 * <p>The unmount of a {@link BlockDeviceMount} waits for this process's reply, even after SIGKILL.
 * A thread with the shared table would keep the connection open, and so wait for ever.
 */
final class UnmountThread {
  private static final Logger LOG = LoggerFactory.getLogger(UnmountThread.class);
  private static final int NO_DESCRIPTOR = -1;
  private static final int STDERR = 2;

  private static final Executor THREAD =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("umount2").factory());
  private static final CompletableFuture<Void> STARTED =
      CompletableFuture.runAsync(UnmountThread::dropDescriptors, THREAD);

  private UnmountThread() {}

  /** Call before a mount is served: closing the copy of a descriptor in it would send a FLUSH. */
  static void start() {
    STARTED.join();
  }

  /** Returns 0 or {@code -errno}. */
  static int unmount(Path directory, int flags) {
    String path = directory.toString();
    return CompletableFuture.supplyAsync(() -> MountSyscalls.unmount(path, flags), THREAD).join();
  }

  private static void dropDescriptors() {
    try {
      // Linking may open files, which this thread must not do with a table of its own.
      int unusedError = MountSyscalls.unmount("", 0);
      if (!ProcessSpawner.unshareDescriptor(NO_DESCRIPTOR)) {
        LOG.info("event=unmount-thread-shares-descriptors");
        return;
      }
      // The caller of a background mount may wait for the end of its output.
      for (int fd = 0; fd <= STDERR; fd++) {
        int unused = FileDescriptorSyscalls.replaceByNull(fd);
      }
    } catch (IOException e) {
      LOG.info("event=unmount-thread-shares-descriptors", e);
    }
  }
}
