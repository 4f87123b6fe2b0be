package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.time.Instant;

/**
 * A plug-in that authenticates users. A node loads it from the directory {@code troupe.plugins},
 * and uses it if {@code troupe.login.authentication} lists its name.
 */
public interface Authentication {
  String name();

  /**
   * Initializes the plug-in once, at node startup. It should not wait for a server, because the
   * node must be able to start without one.
   *
   * @param config the node's whole configuration; a custom plug-in keeps its section outside {@code
   *     troupe}
   * @throws IllegalArgumentException with a one-line message that names the invalid setting; like
   *     an IOException, it prevents the node from starting
   */
  Check open(Config config) throws IOException;

  /**
   * Verifies credentials. Called concurrently by many threads. It may block; the whole login times
   * out after 15 s.
   */
  interface Check {
    /**
     * Verifies a credential.
     *
     * @throws IOException if verification is currently impossible; the message is logged and must
     *     contain no secret
     */
    Verdict of(Proof proof, Instant now) throws IOException;
  }
}
