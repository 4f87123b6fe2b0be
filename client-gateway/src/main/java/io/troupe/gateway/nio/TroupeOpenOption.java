package io.troupe.gateway.nio;

import java.nio.file.OpenOption;

/** Options of {@link java.nio.file.Files#newInputStream} for the paths of a volume. */
public enum TroupeOpenOption implements OpenOption {
  /**
   * Reads ahead from several OSDs at once. A read may then return data that predates another
   * client's overwrite or truncate.
   */
  READ_AHEAD
}
