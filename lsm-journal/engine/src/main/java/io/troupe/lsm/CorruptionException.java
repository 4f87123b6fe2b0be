package io.troupe.lsm;

import java.io.IOException;

/** Signals that a file is corrupt. The message names the file, the byte offset and the problem. */
public final class CorruptionException extends IOException {

  private final String file;
  private final long offset;
  private final String what;

  public CorruptionException(String file, long offset, String what) {
    super(file + " at offset " + offset + ": " + what);
    this.file = file;
    this.offset = offset;
    this.what = what;
  }

  public String file() {
    return file;
  }

  /** Returns the byte offset in the file. */
  public long offset() {
    return offset;
  }

  /** Returns the description of the problem, without file and offset. */
  public String what() {
    return what;
  }
}
