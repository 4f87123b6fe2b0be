package io.troupe.transport;

import io.aeron.CncFileDescriptor;
import io.aeron.CommonContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.agrona.IoUtil;

/**
 * Manages the directories of media drivers. A process holds a file lock on its directory while it
 * lives. Unlike a pid, the lock can be checked from other containers, and a paused process keeps
 * it.
 */
final class MediaDriverDirectories {
  private static final String PREFIX = "troupe-aeron-";
  private static final String LOCK = "troupe.lock";

  private static final Pattern NAME = Pattern.compile(PREFIX + "([0-9]{1,18})-.*");

  /** Grace period for a directory without a lock, from an older release or a starting driver. */
  private static final long UNLOCKED_MILLIS = 60_000;

  /**
   * The name prefix of this process's directories, the same in all class loaders. The process must
   * not open their lock files, because closing any descriptor of a file releases its lock.
   */
  private static final String OWN_PREFIX =
      PREFIX
          + ProcessHandle.current().pid()
          + "-"
          + ProcessHandle.current().info().startInstant().map(Instant::toEpochMilli).orElse(0L)
          + "-";

  /**
   * Since release 0.4. It is in the name because a client must know it before it opens a stream.
   */
  private static final String RESIZABLE = "-resizable";

  private MediaDriverDirectories() {}

  static Path uniquePath(Path base) {
    return base.resolve(OWN_PREFIX + UUID.randomUUID() + RESIZABLE);
  }

  /** Whether the OSD with this driver directory can change the size of a connection's streams. */
  static boolean isResizable(String directory) {
    return directory.endsWith(RESIZABLE);
  }

  /** Marks the driver as alive until the returned channel is closed or the process exits. */
  static FileChannel lock(Path directory) {
    Path unlocked = directory.resolve(LOCK + ".new");
    try {
      FileChannel c =
          FileChannel.open(unlocked, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        var unused = c.lock();
        // The rename ensures that other processes never see the file unlocked.
        Files.move(unlocked, directory.resolve(LOCK), StandardCopyOption.ATOMIC_MOVE);
        return c;
      } catch (IOException e) {
        c.close();
        throw e;
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot lock " + directory, e);
    }
  }

  /** Whether the driver's process is alive, as far as can be determined without waiting. */
  static boolean isAlive(Path directory) {
    if (name(directory).startsWith(OWN_PREFIX)) {
      // Closing a driver deletes its directory.
      return Files.isDirectory(directory);
    }
    Path lock = directory.resolve(LOCK);
    if (!Files.exists(lock)) {
      return Files.isDirectory(directory) && mayBeAlive(directory);
    }
    try (FileChannel c = FileChannel.open(lock, StandardOpenOption.READ)) {
      return c.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (OverlappingFileLockException e) {
      return true;
    } catch (IOException e) {
      // The file belongs to another user, or was just deleted.
      return Files.isDirectory(directory);
    }
  }

  /**
   * Checks a directory without a lock. A paused process is still alive, so any sign of life counts.
   */
  private static boolean mayBeAlive(Path directory) {
    Matcher m = NAME.matcher(name(directory));
    if (m.matches()) {
      long process = Long.parseLong(m.group(1));
      if (process != ProcessHandle.current().pid() && ProcessHandle.of(process).isPresent()) {
        return true;
      }
    }
    try {
      long age = System.currentTimeMillis() - Files.getLastModifiedTime(directory).toMillis();
      return age < UNLOCKED_MILLIS
          || (isInitialized(directory)
              && CommonContext.isDriverActive(directory.toFile(), UNLOCKED_MILLIS, message -> {}));
    } catch (IOException | RuntimeException e) {
      return Files.isDirectory(directory);
    }
  }

  /**
   * Whether the driver has initialized its CnC file. If it died before that, Aeron would wait a
   * minute without a result.
   */
  private static boolean isInitialized(Path directory) throws IOException {
    Path file = directory.resolve(CncFileDescriptor.CNC_FILE);
    if (!Files.exists(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return !Arrays.equals(in.readNBytes(Integer.BYTES), new byte[Integer.BYTES]);
    }
  }

  /**
   * Checks the owner, because shared memory is not authenticated: another user may have recreated
   * the directory of a stopped OSD.
   */
  static boolean isOwnedByCurrentUser(Path directory) {
    try {
      return Files.getAttribute(directory, "unix:uid", LinkOption.NOFOLLOW_LINKS)
          .equals(Files.getAttribute(Path.of("/proc/self/stat"), "unix:uid"));
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Locks other users out, since shared memory is not encrypted. Includes subdirectories, which
   * another process may already have open.
   */
  static void restrictToOwner(Path directory) {
    try (Stream<Path> all = Files.walk(directory, 1)) {
      for (Path d : all.filter(Files::isDirectory).toList()) {
        Files.setPosixFilePermissions(d, PosixFilePermissions.fromString("rwx------"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot restrict access to " + directory, e);
    }
  }

  /**
   * Removes the directories of this user's dead processes. Those of other users are skipped, since
   * they may contain links to anywhere.
   */
  static void clearDead(Path base) {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(base, PREFIX + "*")) {
      for (Path d : found) {
        if (isOwnedByCurrentUser(d) && !isAlive(d)) {
          IoUtil.delete(d.toFile(), true);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + base, e);
    }
  }

  private static String name(Path directory) {
    return String.valueOf(directory.getFileName());
  }
}
