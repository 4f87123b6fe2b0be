package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.util.Optional;

/**
 * A plug-in that tells which numbers a user has in the cluster. It is found by {@link
 * java.util.ServiceLoader}, and used where {@code troupe.login.mapping} is its name.
 */
public interface UserMapping {
  String name();

  /** As {@link Authentication#open}. */
  Accounts open(Config config) throws IOException;

  /** Called by many threads at once. It may block: the caller waits for 15 s in all. */
  interface Accounts {
    /**
     * Empty for who is unknown. Keys are listed and withdrawn by the name, so another spelling of
     * it has to be unknown, too.
     *
     * @param user who has proven to be that; may have any character but controls
     * @throws IOException where it cannot tell now; the message is logged, and has no secret
     */
    Optional<UserIds> of(String user) throws IOException;
  }
}
