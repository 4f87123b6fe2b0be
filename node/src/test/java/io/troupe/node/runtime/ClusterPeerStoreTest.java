package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterPeerStoreTest {
  @TempDir Path dir;

  @Test
  void remembersPeersAfterLeaving() throws IOException {
    new ClusterPeerStore(dir)
        .recordPeers(List.of("10.0.0.2:2551", "10.0.0.3:2551"), List.of(), true);
    new ClusterPeerStore(dir)
        .recordPeers(List.of(), List.of(), false); // this node leaves or is evicted

    assertThat(new ClusterPeerStore(dir).read()).containsExactly("10.0.0.2:2551", "10.0.0.3:2551");
    assertThat(new ClusterPeerStore(dir).formerMembers()).isEmpty();
  }

  @Test
  void marksPeersThatLeftFirst() throws IOException {
    new ClusterPeerStore(dir).recordPeers(List.of("10.0.0.2:2551"), List.of(), true);
    new ClusterPeerStore(dir).recordPeers(List.of(), List.of(), true);
    new ClusterPeerStore(dir).recordPeers(List.of(), List.of(), true);

    assertThat(new ClusterPeerStore(dir).read()).containsExactly("10.0.0.2:2551");
    assertThat(new ClusterPeerStore(dir).formerMembers()).containsExactly("10.0.0.2:2551");

    new ClusterPeerStore(dir).recordPeers(List.of("10.0.0.2:2551"), List.of(), true);
    assertThat(new ClusterPeerStore(dir).formerMembers()).isEmpty();
  }

  /** Otherwise a copy of a single node's data directory could start next to the original. */
  @Test
  void discoveryIncludesItsOwnLastAddress() throws IOException {
    ClusterPeerStore first = new ClusterPeerStore(dir);
    assertThat(first.discoveryAddresses()).isEmpty();
    first.recordOwnAddress("10.0.0.1:2551");
    first.saveClusterId(new UUID(1, 2));

    ClusterPeerStore next = new ClusterPeerStore(dir);

    assertThat(next.read()).isEmpty();
    assertThat(next.discoveryAddresses()).containsExactly("10.0.0.1:2551");
    assertThat(next.formerMembers()).containsExactly("10.0.0.1:2551"); // not waited for
  }

  @Test
  void forgetsItsOldAddressWithItsCluster() throws IOException {
    ClusterPeerStore first = new ClusterPeerStore(dir);
    first.recordOwnAddress("10.0.0.1:2551");
    first.saveClusterId(new UUID(1, 2));

    Files.delete(dir.resolve(ClusterPeerStore.CLUSTER)); // as when moving to another cluster

    assertThat(new ClusterPeerStore(dir).discoveryAddresses()).isEmpty();
  }

  @Test
  void keepsTheAddressOfADirNodeThatHasLeft() throws IOException {
    new ClusterPeerStore(dir).recordPeers(List.of("b:1"), List.of("b:1", "c:1"), true);

    assertThat(new ClusterPeerStore(dir).read()).containsExactly("b:1", "c:1");
    assertThat(new ClusterPeerStore(dir).formerMembers()).containsExactly("c:1");
  }
}
