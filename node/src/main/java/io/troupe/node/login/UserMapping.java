package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.util.Optional;

/**
 * A plug-in that maps a user name to a uid and groups in the cluster. A node loads it from the
 * directory {@code troupe.plugins}, and uses it if {@code troupe.login.mapping} is its name.
 */
public interface UserMapping {
  String name();

  /** Initializes the plug-in, with the same contract as {@link Authentication#open}. */
  Accounts open(Config config) throws IOException;

  /**
   * Looks up accounts. Called concurrently by many threads. It may block; the whole login times out
   * after 15 s.
   */
  interface Accounts {
    /**
     * Returns a user's ids, or empty for an unknown user. Keys are listed and revoked by name, so
     * other spellings of a name must be treated as unknown.
     *
     * @param user the authenticated name, which may contain any character except control characters
     * @throws IOException if the lookup is currently impossible; the message is logged and must
     *     contain no secret
     */
    Optional<UserIds> of(String user) throws IOException;
  }
}
