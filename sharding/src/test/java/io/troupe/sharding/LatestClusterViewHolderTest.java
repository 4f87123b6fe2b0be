package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.ViewVersion;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LatestClusterViewHolderTest {
  private long now = 5;
  private final LatestClusterViewHolder view = new LatestClusterViewHolder(() -> now);

  private static ClusterViewDelta news(long sinceIncarnation, long incarnation, long number) {
    return new ClusterViewDelta(
        new ViewVersion(sinceIncarnation, 0),
        new ViewVersion(incarnation, number),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Optional.empty(),
        1,
        List.of());
  }

  private ViewVersion known() {
    return view.get().version();
  }

  @Test
  void keepsNewestOfReorderedReplies() {
    view.update(news(0, 57, 900));
    view.update(news(0, 57, 899));
    view.update(news(0, 56, 1000));

    assertThat(known()).isEqualTo(new ViewVersion(57, 900));
  }

  @Test
  void acceptsRestoredDirAfterDelay() {
    view.update(news(0, 57, 900));
    now += LatestClusterViewHolder.ROLLBACK_DELAY.toNanos() - 1;
    view.update(news(0, 41, 3));
    assertThat(known()).isEqualTo(new ViewVersion(57, 900));

    now++;
    view.update(news(0, 41, 4));
    assertThat(known()).isEqualTo(new ViewVersion(41, 4));
    view.update(news(41, 41, 5));
    assertThat(known()).isEqualTo(new ViewVersion(41, 5));
  }

  @Test
  void confirmedViewIsNotRolledBack() {
    view.update(news(0, 57, 900));
    for (int i = 0; i < 5; i++) {
      now += LatestClusterViewHolder.ROLLBACK_DELAY.toNanos() - 1;
      view.update(ClusterViewDelta.none(known()));
    }
    view.update(news(0, 41, 3));

    assertThat(known()).isEqualTo(new ViewVersion(57, 900));
  }

  @Test
  void dropsThePoliciesOfADirThatWasRestoredToAnOlderProtocol() {
    ClusterPolicies policies =
        new ClusterPolicies(
            List.of(), List.of(), List.of(new ClusterPolicies.OfSet(1, "label:a=b")));
    view.update(
        new ClusterUpdate(news(0, 57, 900), Optional.of(policies), Optional.empty(), false));
    view.update(news(57, 57, 901));
    assertThat(view.policies()).isEqualTo(policies);

    now += LatestClusterViewHolder.ROLLBACK_DELAY.toNanos();
    view.update(news(0, 41, 3));

    assertThat(view.policies()).isEqualTo(ClusterPolicies.NONE);
  }
}
