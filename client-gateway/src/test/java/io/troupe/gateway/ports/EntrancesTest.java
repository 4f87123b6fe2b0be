package io.troupe.gateway.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class EntrancesTest {
  private static ServiceStatus online(String host) {
    return new ServiceStatus(
        new ServiceRecord(
            new NodeId(UUID.nameUUIDFromBytes(host.getBytes(StandardCharsets.UTF_8))),
            List.of(Role.MRC),
            host + ":2551",
            Optional.empty(),
            1,
            1,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0),
        true,
        0);
  }

  @Test
  void whoAnsweredLastIsAskedFirst() {
    Entrances entrances = new Entrances("a, b:7,c");
    assertThat(entrances.inTurn(DirectoryView.EMPTY)).containsExactly("a:2551", "b:7", "c:2551");

    entrances.answered("b:7");
    assertThat(entrances.inTurn(DirectoryView.EMPTY)).containsExactly("b:7", "a:2551", "c:2551");

    entrances.answered("d:9");
    assertThat(entrances.inTurn(DirectoryView.EMPTY))
        .containsExactly("d:9", "a:2551", "b:7", "c:2551");
  }

  /** The nodes of one rack may be adjacent in the view and fail together. */
  @Test
  void everybodyIsAskedSoonerOrLater() {
    List<ServiceStatus> services = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      services.add(online("n" + i));
    }
    DirectoryView view = new DirectoryView(new ViewVersion(1, 1), services, List.of());
    Entrances entrances = new Entrances("a");

    Set<String> asked = new HashSet<>();
    for (int i = 0; i < 1_000; i++) {
      List<String> some = entrances.inTurn(view);
      assertThat(some).hasSizeLessThan(10);
      asked.addAll(some);
    }

    assertThat(asked).hasSize(31);
  }

  @Test
  void aNodeOfAnotherClusterIsNone() {
    UUID ours = new UUID(0, 1);
    Entrances entrances = new Entrances("a,b");

    assertThat(entrances.isOfCluster(Optional.of(ours))).isTrue();

    assertThat(entrances.isOfCluster(Optional.of(new UUID(0, 2)))).isFalse();
    assertThat(entrances.isOfCluster(Optional.of(ours))).isTrue();
    assertThat(entrances.isOfCluster(Optional.empty())).isTrue(); // an older release
  }

  @Test
  void eachHasToBeAnAddress() {
    assertThatThrownBy(() -> new Entrances("a,,b")).isInstanceOf(IllegalArgumentException.class);
  }
}
