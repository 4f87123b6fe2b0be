package io.troupe.transport;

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
final class PollerWakeupRegistry {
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
  static final class Waker {
    private final Key key;
    private final Optional<WakeupSignal.FutexSignal> sharedSignal;

    private Waker(Key key, Optional<WakeupSignal.FutexSignal> sharedSignal) {
      this.key = key;
      this.sharedSignal = sharedSignal;
    }

    void wakeListener() {
      if (sharedSignal.isPresent()) {
        PollerIdleStrategy.wake(sharedSignal.get());
      } else {
        wake(key);
      }
    }

    boolean hasListener() {
      return sharedSignal.isPresent() || isLocal(key);
    }

    /** Whether the listener is in another process. */
    boolean isInOtherProcess() {
      return sharedSignal.isPresent();
    }
  }

  private static final Map<Key, Runnable> LISTENERS = new ConcurrentHashMap<>();

  private PollerWakeupRegistry() {}

  static void listen(Key key, Runnable wake) {
    LISTENERS.put(key, wake);
  }

  /**
   * Lets the driver's process wake a listener. That process needs write access, so a file of root
   * is chowned to the driver's user.
   *
   * @param signalFile the listener's signal file, on the same file system
   * @return false if that is not possible
   */
  static boolean publish(Key key, Path signalFile) {
    try {
      UserPrincipal other = Files.getOwner(Path.of(key.driverDirectory()));
      if (!other.equals(Files.getOwner(signalFile))) {
        if (!Files.getAttribute(signalFile, "unix:nlink").equals(1)) {
          return false; // already linked to another user's driver
        }
        Files.setOwner(signalFile, other);
      }
      Files.createLink(key.file(), signalFile);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  static void unregister(Key key) {
    LISTENERS.remove(key);
    try {
      Files.deleteIfExists(key.file());
    } catch (IOException e) {
      // The file is removed with the driver's directory.
    }
  }

  /** Whether the listener is in this process. */
  static boolean isLocal(Key key) {
    return LISTENERS.containsKey(key);
  }

  static void wake(Key key) {
    Runnable listener = LISTENERS.get(key);
    if (listener != null) {
      listener.run();
    }
  }

  /** Returns a reusable waker for a listener. */
  static Waker waker(Key key) {
    return new Waker(
        key, isLocal(key) ? Optional.empty() : WakeupSignal.FutexSignal.find(key.file()));
  }
}
