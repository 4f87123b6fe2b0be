package io.troupe.gateway.history;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;

/** A name in a directory. */
record EntryLocation(long directory, Name name) {
  /** Appends a name to a path, in the encoding of {@link FileNameTextEncoding#decode}. */
  static String join(String directoryPath, Name name) {
    return (directoryPath.equals("/") ? "" : directoryPath)
        + "/"
        + FileNameTextEncoding.decode(name.bytes());
  }
}
