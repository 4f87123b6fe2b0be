package io.troupe.bench.age;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClusterStatusTest {
  private static final Config HEALTHY =
      ConfigFactory.parseString(
          """
      services = [{address = a, online = true}, {address = lost, online = false}]
      copies.degraded = false
      coding.unansweredSets = []
      concerns = ["node a is low on disk space"]
      """);

  private static Optional<String> missing(String change) {
    return new ClusterStatus(ConfigFactory.parseString(change).withFallback(HEALTHY))
        .missingRedundancy(Set.of("a"));
  }

  @Test
  void redundancyIsFullOnlyIfEverySetSaysSo() {
    assertThat(missing("")).isEmpty();
    assertThat(missing("copies.degraded = true")).isPresent();
    assertThat(missing("coding.unansweredSets = [1]")).isPresent();
    assertThat(missing("concerns = [replicas share a host]")).isPresent();
  }

  @Test
  void aStatusFromBeforeALossDoesNotCount() {
    assertThat(
            missing("services = [{address = a, online = true}, {address = lost, online = true}]"))
        .isPresent();
  }

  @Test
  void countsOnlyMembersThatHaveCaughtUp() {
    assertThat(
            ClusterStatus.completeMembers(
                "a online master 100 %\nb online backup 10 %\nc offline backup -"))
        .isEqualTo(1);
  }

  @Test
  void anEmptyClusterMayKeepTheStateOfEachSet() {
    var status =
        new ClusterStatus(ConfigFactory.parseString("copies.sets = 64").withFallback(HEALTHY));

    assertThat(status.maxBytesWhenEmpty()).isEqualTo(13L << 20);
  }
}
