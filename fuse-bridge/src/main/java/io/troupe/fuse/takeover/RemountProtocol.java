package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Both sides of the request to replace a mount's process. The requester polls the extended
 * attribute {@code user.troupe.remount.PID-NONCE}; the first read starts the remount. Unlike a
 * write, a read also reaches a read-only mount. Thread-safe.
 */
public final class RemountProtocol {
  /** The prefix of the attribute, without {@code user.}. */
  public static final String ATTRIBUTE = "troupe.remount.";

  // Any other answer is an error message.
  private static final String PENDING = "pending";
  private static final String DONE = "done";

  private static final Duration POLL = Duration.ofMillis(50);

  private final int owner;
  private final Function<String, CompletableFuture<String>> remount;
  private String current =
      StandbyMountProcess.ofThisProcess().map(StandbyMountProcess::request).orElse("");
  private CompletableFuture<String> outcome = CompletableFuture.completedFuture(DONE);

  /**
   * Creates the mount's side.
   *
   * @param owner the user who may remount, besides root
   * @param remount starts a remount, which either ends this process or yields an error message
   */
  public RemountProtocol(int owner, Function<String, CompletableFuture<String>> remount) {
    this.owner = owner;
    this.remount = remount;
  }

  /** The value of the attribute for that user. */
  public synchronized String answer(String request, int uid) {
    if (uid != 0 && uid != owner) {
      return "permission denied; run this command as root or as the user who mounted the volume";
    }
    if (!request.equals(current)) {
      if (!request.matches(ProcessHandle.current().pid() + "-[0-9a-f-]+")) {
        return "the mount's process was restarted meanwhile; see the mount's log, and try again";
      }
      if (!outcome.isDone()) {
        return "another remount is in progress; try again when it has finished";
      }
      current = request;
      outcome = remount.apply(request);
    }
    return outcome.getNow(PENDING);
  }

  /** Returns false if an older release serves the mount. */
  public static boolean isSupportedBy(Path mount) {
    try {
      return !MountProcessId.attribute(mount, ATTRIBUTE + "probe").isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Asks the mount to replace that process, and returns the error message if that fails. The mount
   * enforces the timeout.
   */
  public static Optional<String> send(Path mount, MountProcessId mountProcessId)
      throws IOException, InterruptedException {
    String name = ATTRIBUTE + mountProcessId.pid() + "-" + UUID.randomUUID();
    while (true) {
      String answer = MountProcessId.attribute(mount, name);
      if (!answer.equals(PENDING)) {
        return answer.equals(DONE) ? Optional.empty() : Optional.of(answer);
      }
      Thread.sleep(POLL);
    }
  }
}
