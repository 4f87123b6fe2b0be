package io.troupe.actors.stream;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A registry of polling threads by stream, so that a sender can wake the receiver instead of
 * waiting for its park to end. Threads of other processes are reached through files in the driver's
 * directory. This is only an optimization.
 */
final class Wakeups {
  /** The receiving end of a stream, or a driver. */
  record Key(String driverDirectory, int stream) {
    private static final int DRIVER = 0;

    static Key ofDriver(String driverDirectory) {
      return new Key(driverDirectory, DRIVER);
    }

    Path file() {
      return Path.of(driverDirectory, "wake-" + stream);
    }
  }

  /** Wakes one listener. */
  static final class Bell {
    private final Key key;
    private final Optional<Alarm.Shared> far;

    private Bell(Key key, Optional<Alarm.Shared> far) {
      this.key = key;
      this.far = far;
    }

    void ring() {
      if (far.isPresent()) {
        PollerIdle.wake(far.get());
      } else {
        wake(key);
      }
    }

    boolean isHeard() {
      return far.isPresent() || isHere(key);
    }

    /** Whether the listener is in another process. */
    boolean isFar() {
      return far.isPresent();
    }
  }

  private static final Map<Key, Runnable> LISTENERS = new ConcurrentHashMap<>();

  private Wakeups() {}

  static void listen(Key key, Runnable wake) {
    LISTENERS.put(key, wake);
  }

  /**
   * Lets the driver's process wake a listener. That process needs write access, so a file of root
   * is chowned to the driver's user.
   *
   * @param alarm the listener's signal file, on the same file system
   * @return false if that is not possible
   */
  static boolean publish(Key key, Path alarm) {
    try {
      UserPrincipal other = Files.getOwner(Path.of(key.driverDirectory()));
      if (!other.equals(Files.getOwner(alarm))) {
        if (!Files.getAttribute(alarm, "unix:nlink").equals(1)) {
          return false; // already linked to another user's driver
        }
        Files.setOwner(alarm, other);
      }
      Files.createLink(key.file(), alarm);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  static void forget(Key key) {
    LISTENERS.remove(key);
    try {
      Files.deleteIfExists(key.file());
    } catch (IOException e) {
      // The file is removed with the driver's directory.
    }
  }

  /** Whether the listener is in this process. */
  static boolean isHere(Key key) {
    return LISTENERS.containsKey(key);
  }

  static void wake(Key key) {
    Runnable listener = LISTENERS.get(key);
    if (listener != null) {
      listener.run();
    }
  }

  /** Returns a reusable waker for a listener. */
  static Bell bell(Key key) {
    return new Bell(key, isHere(key) ? Optional.empty() : Alarm.Shared.find(key.file()));
  }
}
