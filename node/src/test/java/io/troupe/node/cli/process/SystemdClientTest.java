package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SystemdClientTest {
  private static final String RUNNING = "systemd-notify --ready --status=Running";

  private final List<String> commands = new ArrayList<>();
  private final Map<String, String> outputs = new HashMap<>();
  private final SystemdClient service = new SystemdClient(true, this::run);

  private Optional<String> run(List<String> command) {
    String line = String.join(" ", command);
    commands.add(line);
    return Optional.ofNullable(line.startsWith("systemd-notify") ? "" : outputs.get(line));
  }

  @Test
  void runsNothingOutsideAService() {
    SystemdClient shell = new SystemdClient(false, this::run);

    shell.notifyReady("Running");

    assertThat(shell.preventsTakeOver()).isFalse();
    assertThat(commands).isEmpty();
  }

  @Test
  void aSlowStartDoesNotBlockTheBoot() {
    service.notifyReadyAfter(Duration.ZERO).join();
    service.notifyReady("Running");

    assertThat(commands)
        .containsExactly("systemd-notify --ready --status=Still starting; see the log", RUNNING);
  }

  @Test
  void theDeadlineKeepsTheStatusOfARunningNode() {
    service.notifyReady("Running");
    service.notifyReadyAfter(Duration.ZERO).join();

    assertThat(commands).containsExactly(RUNNING);
  }

  @Test
  void takeOverNeedsVersion250() {
    outputs.put("systemctl --version", "systemd 249 (249.11-0ubuntu3)\n+PAM");
    assertThat(service.preventsTakeOver()).isTrue();

    outputs.put("systemctl --version", "systemd 250 (250.3-1)\n+PAM");
    assertThat(service.preventsTakeOver()).isFalse();
  }

  @Test
  void theBootWaitsForTheClockOnlyWithAWaitService() {
    assertThat(service.waitsForClockAtBoot()).isFalse();

    outputs.put("systemctl is-enabled chrony-wait", "enabled");
    assertThat(service.waitsForClockAtBoot()).isTrue();
  }

  @Test
  void aLogoutDeletesTheSharedMemoryOfRegularUsersWhoDoNotLinger() {
    Path shared = Path.of("/dev/shm");
    assertThat(service.deletesAtLogout(shared, 1000)).isFalse();

    outputs.put("loginctl show-user --property=RemoveIPC --value", "yes");
    outputs.put("loginctl show-user 1001 --property=Linger --value", "yes");
    assertThat(service.deletesAtLogout(shared, 1000)).isTrue();
    assertThat(service.deletesAtLogout(shared, 1001)).isFalse();
    assertThat(service.deletesAtLogout(shared, 999)).isFalse();
    assertThat(service.deletesAtLogout(Path.of("/run/troupe"), 1000)).isFalse();
  }

  @Test
  void thePackagedUnitsWaitForTheNotification() throws IOException {
    Path units = Path.of("src/dist/share/systemd");

    assertThat(Files.readAllLines(units.resolve("troupe@.service")))
        .contains("Type=notify", "NotifyAccess=all");
    assertThat(Files.readAllLines(units.resolve("troupe-mount@.service")))
        .contains("Type=notify", "NotifyAccess=all", "Before=remote-fs.target");
  }
}
