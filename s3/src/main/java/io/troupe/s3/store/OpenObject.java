package io.troupe.s3.store;

import io.troupe.s3.protocol.ByteRange;
import java.util.Optional;
import java.util.function.Function;

/** An object whose content stays readable when a PUT replaces it. */
public final class OpenObject implements AutoCloseable {
  private final StoredObject object;
  private final Function<ByteRange, RangeReader> reader;

  /** Empty if the content is in memory. */
  private final Optional<OpenFile> file;

  private OpenObject(
      StoredObject object, Function<ByteRange, RangeReader> reader, Optional<OpenFile> file) {
    this.object = object;
    this.reader = reader;
    this.file = file;
  }

  static OpenObject of(StoredObject object, OpenFile file) {
    return new OpenObject(object, file::read, Optional.of(file));
  }

  static OpenObject of(UserVolume volume, StoredObject object, byte[] content) {
    return new OpenObject(
        object, range -> RangeReader.of(volume, content, range), Optional.empty());
  }

  public StoredObject object() {
    return object;
  }

  /** Reads a range within the object. Close the reader first. */
  public RangeReader read(ByteRange range) {
    return reader.apply(range);
  }

  @Override
  public void close() {
    file.ifPresent(OpenFile::closeInBackground);
  }
}
