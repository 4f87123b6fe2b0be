package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaFailureDetectorTest {
  private static final NodeId OSD = new NodeId(new UUID(0, 1));
  private static final long LATER = ReplicaFailureDetector.GRACE_NANOS;
  private static final ClusterView ONLINE = view(true, 0);

  private final ReplicaFailureDetector failures = new ReplicaFailureDetector();

  private static ClusterView view(boolean online, long silentMillis) {
    var osd =
        new NodeRegistration(
            OSD,
            List.of(Role.OSD),
            "h:1",
            Optional.empty(),
            1,
            1,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            0,
            0,
            Optional.empty(),
            List.of());
    return new ClusterView(
        ViewVersion.NONE,
        List.of(new RegisteredNode(osd, online, silentMillis, 0, false, false, 0, false)),
        List.of(),
        Optional.empty(),
        ProtocolVersions.FIRST,
        List.of());
  }

  @ParameterizedTest
  @CsvSource({"EIO, true, true", "EBUSY, false, true", "ENOSPC, false, false"})
  void skipsAReplicaThatCannotStoreUntilItDoes(Errno cause, boolean atOnce, boolean later) {
    failures.notStored(OSD, cause, 0);

    assertThat(failures.hasFailed(OSD, ONLINE, 0)).isEqualTo(atOnce);
    assertThat(failures.hasFailed(OSD, ONLINE, LATER)).isEqualTo(later);
    failures.stored(OSD);
    assertThat(failures.hasFailed(OSD, ONLINE, LATER)).isFalse();
  }

  @Test
  void skipsASilentReplicaUntilItAnswers() {
    failures.timedOut(OSD);

    assertThat(failures.hasFailed(OSD, ONLINE, LATER)).isTrue();
    failures.answered(OSD);
    assertThat(failures.hasFailed(OSD, ONLINE, LATER)).isFalse();
  }

  @Test
  void doesNotBelieveADirThatHasJustStarted() {
    assertThat(failures.hasFailed(OSD, view(false, Long.MAX_VALUE), 0)).isFalse();
    assertThat(failures.hasFailed(OSD, view(false, 6_000), 0)).isTrue();
  }
}
