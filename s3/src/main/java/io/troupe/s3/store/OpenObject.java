package io.troupe.s3.store;

import io.troupe.s3.protocol.ByteRange;
import java.util.Optional;

/** An object whose content stays readable when a PUT replaces it. */
public final class OpenObject implements AutoCloseable {
  private final UserVolume volume;
  private final StoredObject object;

  /** Empty for a directory. */
  private final Optional<OpenFile> file;

  OpenObject(UserVolume volume, StoredObject object, Optional<OpenFile> file) {
    this.volume = volume;
    this.object = object;
    this.file = file;
  }

  public StoredObject object() {
    return object;
  }

  /** Reads a range within the object. Close the reader first. */
  public RangeReader read(ByteRange range) {
    return file.map(f -> f.read(range))
        .orElseGet(() -> new RangeReader(volume, 0, new ByteRange(0, 0)));
  }

  @Override
  public void close() {
    file.ifPresent(OpenFile::closeInBackground);
  }
}
