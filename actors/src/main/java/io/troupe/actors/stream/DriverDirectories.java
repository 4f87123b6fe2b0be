package io.troupe.actors.stream;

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
 * Directories of media drivers. Each is locked by its process for as long as that lives: unlike a
 * process number this can be asked from within other containers, and a process that stands still
 * keeps its lock.
 */
final class DriverDirectories {
  private static final String PREFIX = "troupe-aeron-";
  private static final String LOCK = "troupe.lock";

  private static final Pattern NAME = Pattern.compile(PREFIX + "([0-9]{1,18})-.*");

  /** Drivers of earlier versions have no lock, nor have those that are just starting. */
  private static final long UNLOCKED_MILLIS = 60_000;

  /**
   * How names of this process begin, whichever class loader chose them. It must not even look at
   * their locks: whichever of its descriptors of that file is closed, the lock is gone.
   */
  private static final String OWN =
      PREFIX
          + ProcessHandle.current().pid()
          + "-"
          + ProcessHandle.current().info().startInstant().map(Instant::toEpochMilli).orElse(0L)
          + "-";

  private DriverDirectories() {}

  /** A name that nobody has. */
  static Path choose(Path base) {
    return base.resolve(OWN + UUID.randomUUID());
  }

  /** Says that the driver lives; closing it, or the end of this process, that it does not. */
  static FileChannel lock(Path directory) {
    Path unlocked = directory.resolve(LOCK + ".new");
    try {
      FileChannel c =
          FileChannel.open(unlocked, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        var unused = c.lock();
        // Others find it locked, or not at all.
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

  /** Whether the process of that driver lives, as far as can be told without waiting for it. */
  static boolean isAlive(Path directory) {
    if (name(directory).startsWith(OWN)) {
      // A driver that is closed takes its directory with it.
      return Files.isDirectory(directory);
    }
    Path lock = directory.resolve(LOCK);
    if (!Files.exists(lock)) {
      return Files.isDirectory(directory) && mayLive(directory);
    }
    try (FileChannel c = FileChannel.open(lock, StandardOpenOption.READ)) {
      return c.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (OverlappingFileLockException e) {
      return true;
    } catch (IOException e) {
      // Of somebody else, or gone in between.
      return Files.isDirectory(directory);
    }
  }

  /**
   * A process that stands still does not serve, and yet lives: it is dead if nothing speaks for it.
   */
  private static boolean mayLive(Path directory) {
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
          || (hasBegun(directory)
              && CommonContext.isDriverActive(directory.toFile(), UNLOCKED_MILLIS, message -> {}));
    } catch (IOException | RuntimeException e) {
      return Files.isDirectory(directory);
    }
  }

  /**
   * Whether the driver has said anything. For one that ended before that Aeron would wait a minute,
   * and then not know.
   */
  private static boolean hasBegun(Path directory) throws IOException {
    Path file = directory.resolve(CncFileDescriptor.CNC_FILE);
    if (!Files.exists(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return !Arrays.equals(in.readNBytes(Integer.BYTES), new byte[Integer.BYTES]);
    }
  }

  /**
   * Shared memory shows no key: another user may have made a directory in the place of an OSD's
   * that has stopped.
   */
  static boolean isOfThisUser(Path directory) {
    try {
      return Files.getAttribute(directory, "unix:uid", LinkOption.NOFOLLOW_LINKS)
          .equals(Files.getAttribute(Path.of("/proc/self/stat"), "unix:uid"));
    } catch (IOException e) {
      return false;
    }
  }

  /** What goes through it is not encrypted. Somebody may have one below it open already. */
  static void keepToThisUser(Path directory) {
    try (Stream<Path> all = Files.walk(directory, 1)) {
      for (Path d : all.filter(Files::isDirectory).toList()) {
        Files.setPosixFilePermissions(d, PosixFilePermissions.fromString("rwx------"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot keep others out of " + directory, e);
    }
  }

  /**
   * Removes what this user's processes that have ended left behind. That of another may have links
   * to anywhere.
   */
  static void clearDead(Path base) {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(base, PREFIX + "*")) {
      for (Path d : found) {
        if (isOfThisUser(d) && !isAlive(d)) {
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
