package io.troupe.node;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;

/** Creates {@link RegisteredNode} instances with defaults for tests. */
public final class RegisteredNodeFixtures {
  private RegisteredNodeFixtures() {}

  public static RegisteredNode create(NodeRegistration record, boolean online, long silentMillis) {
    return new RegisteredNode(record, online, silentMillis, 0, false, false, 0, false);
  }
}
