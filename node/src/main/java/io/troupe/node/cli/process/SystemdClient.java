package io.troupe.node.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notifies and queries systemd through its command-line tools. */
final class SystemdClient {
  private static final Logger LOG = LoggerFactory.getLogger(SystemdClient.class);

  private static final long TOOL_SECONDS = 10;
  private static final Pattern VERSION = Pattern.compile("systemd (\\d{1,6})");

  /** The first version with ExitType=cgroup. */
  private static final int EXIT_TYPE_VERSION = 250;

  /** Lower ids belong to system users, which RemoveIPC exempts. */
  private static final int FIRST_REGULAR_UID = 1000;

  private final boolean isService;
  private final Function<List<String>, Optional<String>> tools;

  /** Guarded by this. */
  private boolean ready;

  /**
   * Creates a client.
   *
   * @param isService whether systemd expects a notification from this process
   * @param tools runs a command and returns its output, or nothing if the command fails
   */
  SystemdClient(boolean isService, Function<List<String>, Optional<String>> tools) {
    this.isService = isService;
    this.tools = tools;
  }

  static SystemdClient ofThisProcess() {
    return new SystemdClient(System.getenv("NOTIFY_SOCKET") != null, SystemdClient::execute);
  }

  /** Completes the start of a unit with Type=notify and NotifyAccess=all. */
  synchronized void notifyReady(String status) {
    ready = true;
    if (isService && run("systemd-notify", "--ready", "--status=" + status).isEmpty()) {
      LOG.warn("event=notify-failed hint=\"the unit needs systemd-notify and NotifyAccess=all\"");
    }
  }

  /** Completes the start after this time, unless {@link #notifyReady} is called earlier. */
  CompletableFuture<Void> notifyReadyAfter(Duration limit) {
    return CompletableFuture.runAsync(
        this::notifyStillStarting,
        CompletableFuture.delayedExecutor(limit.toMillis(), TimeUnit.MILLISECONDS));
  }

  private synchronized void notifyStillStarting() {
    if (!ready) {
      notifyReady("Still starting; see the log");
    }
  }

  /** Whether systemd would kill a process that takes over from this one. */
  boolean preventsTakeOver() {
    if (!isService) {
      return false;
    }
    Matcher version = VERSION.matcher(run("systemctl", "--version").orElse(""));
    return version.find() && Integer.parseInt(version.group(1)) < EXIT_TYPE_VERSION;
  }

  /** Empty if the state of the clock cannot be determined. */
  Optional<Boolean> isClockSynchronized() {
    return run("timedatectl", "show", "--property=NTPSynchronized", "--value").map("yes"::equals);
  }

  /** Without one of these services, time-sync.target is reached before the clock is set. */
  boolean waitsForClockAtBoot() {
    return Stream.of("systemd-time-wait-sync", "chrony-wait", "ntpsec-wait", "ntp-wait")
        .anyMatch(unit -> run("systemctl", "is-enabled", unit).isPresent());
  }

  /** Whether logind deletes a user's files there at logout: see RemoveIPC in logind.conf(5). */
  boolean deletesAtLogout(Path directory, int uid) {
    return directory.startsWith("/dev/shm")
        && uid >= FIRST_REGULAR_UID
        && isYes("loginctl", "show-user", "--property=RemoveIPC", "--value")
        && !isYes("loginctl", "show-user", Integer.toString(uid), "--property=Linger", "--value");
  }

  private boolean isYes(String... command) {
    return run(command).filter("yes"::equals).isPresent();
  }

  private Optional<String> run(String... command) {
    return tools.apply(List.of(command));
  }

  private static Optional<String> execute(List<String> command) {
    try {
      Process tool =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
      try {
        if (tool.waitFor(TOOL_SECONDS, TimeUnit.SECONDS) && tool.exitValue() == 0) {
          return Optional.of(new String(tool.getInputStream().readAllBytes(), UTF_8).strip());
        }
      } finally {
        tool.destroyForcibly();
      }
    } catch (IOException e) {
      LOG.debug("event=cannot-run program={}", command.getFirst(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Optional.empty();
  }
}
