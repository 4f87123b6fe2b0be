package io.troupe.s3.store;

import io.troupe.actors.fs.Attributes;
import io.troupe.s3.protocol.Timestamps;
import java.time.Instant;

/** A file or a directory as an object. */
public record StoredObject(String key, Attributes attributes, ObjectMetadata metadata) {
  public long sizeBytes() {
    return attributes.isDirectory() ? 0 : attributes.sizeBytes();
  }

  public Instant lastModified() {
    return Timestamps.of(attributes.mtime());
  }
}
