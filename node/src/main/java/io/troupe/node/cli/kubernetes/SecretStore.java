package io.troupe.node.cli.kubernetes;

import java.io.IOException;
import java.util.Optional;

/** The text entries of a Kubernetes Secret. */
interface SecretStore {
  /** Returns the Secret's name. */
  String name();

  Optional<String> read(String entry) throws IOException, InterruptedException;

  /** Stores a value if the entry is still as expected, and returns whether it did. */
  boolean replace(String entry, Optional<String> expected, String value)
      throws IOException, InterruptedException;
}
