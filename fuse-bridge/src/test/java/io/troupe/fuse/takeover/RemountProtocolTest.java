package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RemountProtocolTest {
  private static final int OWNER = 1000;

  private final String request = ProcessHandle.current().pid() + "-a";
  private final List<String> started = new ArrayList<>();
  private final CompletableFuture<String> failure = new CompletableFuture<>();
  private final RemountProtocol requests =
      new RemountProtocol(
          OWNER,
          id -> {
            started.add(id);
            return failure;
          });

  @Test
  void runsOneRemountAtATimeAndReportsItsFailure() {
    assertThat(requests.answer(request, OWNER)).isEqualTo("pending");
    assertThat(requests.answer(request + "b", 0)).contains("in progress");
    failure.complete("unknown key");

    assertThat(requests.answer(request, OWNER)).isEqualTo("unknown key");
    assertThat(started).containsExactly(request);
  }

  @Test
  void refusesOtherUsersAndRequestsForAnEarlierProcess() {
    assertThat(requests.answer(request, OWNER + 1)).contains("permission denied");
    assertThat(requests.answer("0-a", OWNER)).contains("restarted");
    assertThat(started).isEmpty();
  }
}
