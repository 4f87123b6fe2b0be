package io.troupe.node.runtime;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.TlsKeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The stored state that replaces the join token once a node has joined its cluster.
 *
 * @param roles the roles in the node's key
 * @param peers the last known members; as seeds, they keep the node from starting a new cluster
 */
public record StoredClusterJoinInfo(Set<Role> roles, List<String> peers) {

  /** Reads a data directory; empty unless its node has a key and has been a member of a cluster. */
  public static Optional<StoredClusterJoinInfo> read(Path data) throws IOException {
    Path key = data.resolve(NodeKeyEnrolment.KEY);
    List<String> peers = new ClusterPeerStore(data).read();
    return peers.isEmpty() || !Files.exists(key)
        ? Optional.empty()
        : new TlsKeyFile(key)
            .read()
            .subject()
            .map(
                certificateSubject -> new StoredClusterJoinInfo(certificateSubject.roles(), peers));
  }
}
