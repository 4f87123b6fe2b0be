package io.troupe.fuse.takeover;

import io.troupe.fuse.libc.MemfdFile;
import io.troupe.fuse.mount.MountException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The new process of a remount, which starts while the old one still serves. The two and the
 * supervisor share a file with one line:
 *
 * <pre>
 *   ready PID            from the standby: it has read its settings and is connected
 *   failed MESSAGE       from the standby
 *   go PID SUPERVISOR    from the old process, before it exits
 *   stop                 from a process that unmounts: nothing takes over
 * </pre>
 *
 * The standby and the supervisor both read the line after the old process has died. So they agree
 * on which of them provides the next process, whenever it dies.
 *
 * <p>A {@link StandbyMountLauncher} is promoted as soon as it starts, and never writes the line.
 *
 * @param inherited as {@link HandoverFileDescriptors#VARIABLE}, which would make an earlier version
 *     take over at once
 * @param request the id of the remount
 */
public record StandbyMountProcess(MemfdFile handover, String inherited, String request) {
  static final String VARIABLE = "TROUPE_STANDBY";

  /** The request id of a {@link StandbyMountLauncher}, which no remount can have. */
  static final String SPARE = "";

  private static final String READY = "ready ";
  private static final String FAILED = "failed ";
  private static final String GO = "go ";
  private static final Duration POLL = Duration.ofMillis(20);

  /** A thread that notifies the kernel may exit only after the takeover. */
  private static final Duration EXIT_LIMIT = Duration.ofSeconds(1);

  public static Optional<StandbyMountProcess> ofThisProcess() {
    return Optional.ofNullable(System.getenv(VARIABLE))
        .map(text -> text.split(" ", -1))
        .map(
            words ->
                new StandbyMountProcess(
                    new MemfdFile(Integer.parseInt(words[0])), words[1], words[2]));
  }

  public boolean isSpare() {
    return request.equals(SPARE);
  }

  String encode() {
    return handover.fd() + " " + inherited + " " + request;
  }

  /** Returns the mount point. Fails if this release cannot read the handover state. */
  public Path mountPoint() throws IOException {
    return HandoverFileDescriptors.mountPoint(Integer.parseInt(inherited.split(",", 2)[0]));
  }

  public void reportFailure(String line) throws IOException {
    if (!isPromoted()) {
      handover.writeLine(FAILED + line);
    }
  }

  /** Reports readiness and waits for the old process to exit. Returns whether to take over. */
  public boolean awaitTurn() throws IOException, InterruptedException {
    handover.writeLine(READY + ProcessHandle.current().pid());
    return awaitExit();
  }

  /** Waits as a spare for the old process to die. Returns whether to take over. */
  public boolean awaitCrash() throws IOException, InterruptedException {
    ClassPathFingerprint running = ClassPathFingerprint.current();
    return awaitExit()
        // After an upgrade, the supervisor starts the installed version instead.
        && running.isUnchanged()
        // Killing the supervisor first ends the mount. A zombie has no command.
        && supervisor().flatMap(shell -> shell.info().command()).isPresent();
  }

  private boolean awaitExit() throws IOException, InterruptedException {
    long parent = ProcessHandle.current().parent().map(ProcessHandle::pid).orElse(0L);
    System.in.transferTo(OutputStream.nullOutputStream());
    // The input ends with one thread. The others may still hold requests and file locks.
    long deadline = System.nanoTime() + EXIT_LIMIT.toNanos();
    while (hasSeveralThreads(parent) && System.nanoTime() - deadline < 0) {
      Thread.sleep(POLL);
    }
    return isPromoted();
  }

  private static boolean hasSeveralThreads(long pid) {
    String[] threads = Path.of("/proc", Long.toString(pid), "task").toFile().list();
    return threads != null && threads.length > 1;
  }

  private boolean isPromoted() throws IOException {
    return handover.readLine().startsWith(GO + ProcessHandle.current().pid() + " ");
  }

  /** The supervisor of the old process; only after {@link #awaitTurn}. */
  Optional<ProcessHandle> supervisor() throws IOException {
    return ProcessHandle.of(Long.parseLong(handover.readLine().split(" ", -1)[2]));
  }

  /** Runs in the old process; returns the standby's process id. */
  static long awaitReady(MemfdFile handover, ParentWatchingProcess standby, Duration limit)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() - deadline < 0) {
      boolean isAlive = standby.isAlive();
      String line = handover.readLine();
      if (line.startsWith(FAILED)) {
        throw new MountException(line.substring(FAILED.length()));
      }
      if (!isAlive) {
        throw new MountException("the new process has exited; the mount's log has the cause");
      }
      if (line.startsWith(READY)) {
        return Long.parseLong(line.substring(READY.length()));
      }
      Thread.sleep(POLL);
    }
    throw new MountException(
        "the new process has not connected within "
            + limit.toSeconds()
            + " s; see the mount's log");
  }

  static void promote(MemfdFile handover, long pid, long supervisor) throws IOException {
    handover.writeLine(GO + pid + " " + supervisor);
  }
}
