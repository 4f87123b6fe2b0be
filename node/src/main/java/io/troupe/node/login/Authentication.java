package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.time.Instant;

/**
 * A plug-in that tells who somebody is. It is found by {@link java.util.ServiceLoader}, and used
 * where {@code troupe.login.authentication} has its name.
 */
public interface Authentication {
  String name();

  /**
   * Called once, as the node starts. It should not wait for a server: the node has to start
   * without.
   *
   * @param config all of the node's; a plug-in of one's own has its section outside of {@code
   *     troupe}
   * @throws IllegalArgumentException with a line that names the wrong setting; the node does not
   *     start then, as with an IOException
   */
  Check open(Config config) throws IOException;

  /** Called by many threads at once. It may block: the caller waits for 15 s in all. */
  interface Check {
    /**
     * Looks at a proof.
     *
     * @throws IOException where it cannot tell now; the message is logged, and has no secret
     */
    Verdict of(Proof proof, Instant now) throws IOException;
  }
}
