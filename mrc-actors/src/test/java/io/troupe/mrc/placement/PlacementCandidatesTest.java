package io.troupe.mrc.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.mrc.placement.PlacementPolicy.Candidate;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PlacementCandidatesTest {
  private static NodeId node(int n) {
    return new NodeId(new UUID(1, n));
  }

  private static ServiceRecord osd(int n) {
    return new ServiceRecord(
        node(n),
        List.of(Role.OSD),
        "h:" + n,
        Optional.empty(),
        100,
        50,
        Optional.empty(),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        10 * n);
  }

  private static OsdSet set(int number, int one, int other) {
    return new OsdSet(number, PartitionRecord.first(List.of(node(one), node(other))));
  }

  private static DirectoryView view(OsdSet... sets) {
    return new DirectoryView(
        new ViewVersion(1, 1),
        Stream.of(1, 2, 3).map(n -> new ServiceStatus(osd(n), true, 0)).toList(),
        List.of(),
        Optional.empty(),
        ProtocolVersions.NEWEST,
        List.of(sets));
  }

  @Test
  void setGetsFilesOnceInitialized() {
    assertThat(PlacementCandidates.of(view(set(1, 1, 2), set(2, 2, 3).beginning(true)), 2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(1));
    assertThat(PlacementCandidates.of(view(set(1, 1, 2), set(2, 2, 3)), 2))
        .extracting(Candidate::osd)
        .containsExactly(OsdId.ofSet(1), OsdId.ofSet(2));
  }

  @Test
  void aSetIsAsBusyAsItsBusiestMember() {
    DirectoryView view = view(set(1, 1, 2), set(2, 3, 2));

    assertThat(PlacementCandidates.of(view, 1))
        .extracting(Candidate::loadMibPerSecond)
        .containsExactly(10, 20, 30);
    assertThat(PlacementCandidates.of(view, 2))
        .extracting(Candidate::loadMibPerSecond)
        .containsExactly(20, 30);
  }
}
