package io.troupe.actors.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class DelegationLeaseTest {
  private static final List<DelegationRecall> RECALL_ALL =
      List.of(new DelegationRecall(9, DelegationRecall.Cause.ALL, List.of(), List.of()));

  @Test
  void originDecidesWhichLeaseIsContinued() {
    var lease = new DelegationLease(8, 3000, RECALL_ALL, 5);

    assertThat(lease.continuityToken()).isEqualTo(5);
    assertThat(lease.continues(5)).isTrue();
    assertThat(lease.continues(4)).isFalse();
  }

  @Test
  void leaseOfAnOlderMrcContinuesOnlyItselfOrAfterARestart() {
    var fresh = new DelegationLease(8, 3000, List.of(), 0);
    var restarted = new DelegationLease(8, 3000, RECALL_ALL, 0);

    assertThat(fresh.continues(fresh.continuityToken())).isTrue();
    assertThat(fresh.continues(4)).isFalse();
    assertThat(restarted.continues(4)).isTrue();
    assertThat(restarted.continues(0)).as("no earlier lease").isFalse();
  }
}
