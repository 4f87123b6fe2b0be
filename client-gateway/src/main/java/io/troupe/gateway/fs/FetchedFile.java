package io.troupe.gateway.fs;

import io.troupe.actors.fs.Attributes;
import java.util.Optional;
import org.apache.pekko.annotation.InternalApi;

/** The result of {@link VolumeFileSystem#fetch}. */
@InternalApi
public sealed interface FetchedFile {
  /** Returns the attributes at the time of the open. */
  Attributes attributes();

  /** Returns the requested extended attribute, if the file has it. */
  Optional<byte[]> xattr();

  /** A file that has been read and closed. */
  record Whole(Attributes attributes, Optional<byte[]> xattr, byte[] content)
      implements FetchedFile {}

  /** A file that the caller must release. */
  record Open(Attributes attributes, Optional<byte[]> xattr, long handle) implements FetchedFile {}
}
