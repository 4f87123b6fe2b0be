package io.troupe.lsm.disk;

import java.io.IOException;

/** The disk, or the quota, is full. */
public final class NoSpaceException extends IOException {

  public NoSpaceException(String message) {
    super(message);
  }

  public NoSpaceException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Converts a disk-full error to this exception, and adds the file name to plain I/O errors. The
   * JDK identifies the cause only by the strerror text and omits the file.
   */
  public static IOException translated(String file, IOException e) {
    String message = String.valueOf(e.getMessage());
    if (message.contains("No space left on device") || message.contains("Disk quota exceeded")) {
      return new NoSpaceException(file + ": no space left", e);
    }
    return e.getClass() == IOException.class ? new IOException(file + ": " + message, e) : e;
  }
}
