package io.troupe.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.time.Backoff;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.destination.Destination;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a prune from running at the same time as any other operation, and a change of the password
 * from running at the same time as another one. Thread-safe.
 *
 * <p>A lock is an empty file named {@code locks/OPERATION.EXPIRY.MACHINE.PID.RANDOM}. A process
 * writes its own lock first and then lists the others, so of two conflicting processes at least one
 * sees the other.
 */
public final class RepositoryLock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryLock.class);

  /** A holder keeps its lock through an outage that lasts as long as S3 requests are repeated. */
  public static final Duration LIFETIME = Duration.ofMinutes(20);

  /**
   * A holder stops this long before its lock expires, to allow for clock skew and slow requests.
   */
  private static final Duration MARGIN = Duration.ofMinutes(4);

  private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MAX_WAIT = Duration.ofDays(1);
  private static final Backoff WAIT_BACKOFF = Backoff.ofMillis(50, 5_000);
  private static final String FOLDER = "locks";
  private static final Pattern FILE =
      Pattern.compile(
          "locks/([a-z]+)\\.([0-9]{1,12})\\.([0-9a-f]+)\\.([0-9]{1,10})\\.([0-9a-f-]+)");

  /** What the holder does. */
  public enum Operation {
    CREATE,
    RESTORE,
    VERIFY,
    PRUNE,
    PASSWORD;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    boolean conflictsWith(String otherLabel) {
      return this == PRUNE
          || otherLabel.equals(PRUNE.label())
          || (this == PASSWORD && otherLabel.equals(label()));
    }
  }

  private record Holder(String operation, String process, Instant expiry) {}

  private final Destination destination;
  private final Operation operation;
  private final InstantSource clock;
  private final String machine = machineId();
  private final String random = UUID.randomUUID().toString();
  private final CountDownLatch closed = new CountDownLatch(1);

  /**
   * A renewal keeps the previous file, because a concurrent listing could miss both a new and a
   * deleted one.
   */
  private final Deque<String> files = new ArrayDeque<>();

  private volatile Instant expiry = Instant.EPOCH;

  private RepositoryLock(Destination destination, Operation operation, InstantSource clock) {
    this.destination = destination;
    this.operation = operation;
    this.clock = clock;
  }

  /**
   * Takes a lock and keeps renewing it. Reading operations go on without one if the destination is
   * not writable.
   *
   * @throws BackupException if a conflicting operation is running
   */
  public static RepositoryLock acquire(
      Destination destination, Operation operation, InstantSource clock) {
    return acquire(destination, operation, clock, Duration.ZERO, _ -> {});
  }

  /**
   * Takes the lock of a backup, and waits for a running prune to end. No other prune can start
   * meanwhile.
   *
   * @param notices receives a line for the user when the wait begins
   */
  public static RepositoryLock acquireAfterPrune(
      Destination destination, InstantSource clock, Consumer<String> notices) {
    return acquire(destination, Operation.CREATE, clock, MAX_WAIT, notices);
  }

  private static RepositoryLock acquire(
      Destination destination,
      Operation operation,
      InstantSource clock,
      Duration maxWait,
      Consumer<String> notices) {
    RepositoryLock lock = new RepositoryLock(destination, operation, clock);
    try {
      lock.renew();
    } catch (BackupException e) {
      if (operation != Operation.RESTORE && operation != Operation.VERIFY) {
        throw e;
      }
      LOG.debug("event=backup-lock-not-written", e);
    }
    Thread.ofPlatform().daemon().name("backup-lock").start(lock::renewUntilClosed);
    try {
      lock.awaitOthers(maxWait, notices);
    } catch (BackupException e) {
      lock.close();
      throw e;
    }
    return lock;
  }

  private void awaitOthers(Duration maxWait, Consumer<String> notices) {
    Instant end = clock.instant().plus(maxWait);
    for (int checks = 0; ; checks++) {
      Optional<Holder> other =
          destination.list(FOLDER).stream()
              .flatMap(file -> conflictWith(file.name()).stream())
              .max(Comparator.comparing(Holder::expiry));
      if (other.isEmpty()) {
        return;
      }
      String conflict =
          "%s is locked by troupe backup %s (process %s)"
              .formatted(destination, other.get().operation(), other.get().process());
      if (maxWait.isZero() || clock.instant().isAfter(end)) {
        throw new BackupException(
            "%s; try again when it has finished, or after %s if it was killed"
                .formatted(conflict, other.get().expiry()));
      }
      if (checks == 0) {
        notices.accept(conflict + "; waiting until it has finished");
      }
      Futures.pause(WAIT_BACKOFF.delayAfter(checks));
    }
  }

  /** Extends the lock by its lifetime. A background thread calls this every minute. */
  public synchronized void renew() {
    if (closed.getCount() == 0) {
      return;
    }
    Instant next = clock.instant().plus(LIFETIME);
    String file =
        FOLDER
            + "/"
            + String.join(
                ".",
                operation.label(),
                Long.toString(next.getEpochSecond()),
                machine,
                Long.toString(ProcessHandle.current().pid()),
                random);
    if (destination.create(file, new byte[0]) || !files.contains(file)) {
      files.add(file);
    }
    if (!expiry.equals(Instant.EPOCH)) {
      checkHeld();
    }
    expiry = next;
    if (files.size() > 2) {
      destination.delete(files.remove());
    }
  }

  /** Returns the holder of a lock that excludes this one. A prune deletes stale locks. */
  private Optional<Holder> conflictWith(String file) {
    Matcher other = FILE.matcher(file);
    if (!other.matches()
        || other.group(5).equals(random)
        || !operation.conflictsWith(other.group(1))) {
      return Optional.empty();
    }
    Instant otherExpiry = Instant.ofEpochSecond(Long.parseLong(other.group(2)));
    boolean isDead =
        other.group(3).equals(machine) && !Files.exists(Path.of("/proc", other.group(4)));
    if (!isDead && otherExpiry.isAfter(clock.instant())) {
      return Optional.of(new Holder(other.group(1), other.group(4), otherExpiry));
    }
    if (operation == Operation.PRUNE) {
      destination.delete(file);
    }
    return Optional.empty();
  }

  /**
   * Identifies the processes whose ids this process can check: those of the same boot, namespace
   * and user.
   */
  public static String machineId() {
    String identity;
    try {
      identity =
          Files.readString(Path.of("/proc/sys/kernel/random/boot_id"))
              + Files.readSymbolicLink(Path.of("/proc/self/ns/pid"))
              + System.getProperty("user.name");
    } catch (IOException e) {
      identity = UUID.randomUUID().toString();
    }
    return ContentHash.of(identity.getBytes(UTF_8)).toString().substring(0, 16);
  }

  private void renewUntilClosed() {
    try {
      while (!closed.await(RENEWAL_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
        try {
          renew();
        } catch (BackupException e) {
          LOG.debug("event=backup-lock-not-renewed", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Throws if the lock may have expired. Call it before each step that relies on the lock. */
  public void checkHeld() {
    if (clock.instant().isAfter(expiry.minus(MARGIN))) {
      throw new BackupException(
          "the lock on %s could not be renewed in time; earlier backups are intact: run the command again"
              .formatted(destination));
    }
  }

  @Override
  public synchronized void close() {
    closed.countDown();
    try {
      while (!files.isEmpty()) {
        destination.delete(files.remove());
      }
    } catch (BackupException e) {
      LOG.debug("event=backup-lock-left-to-expire", e);
    }
  }
}
