package io.troupe.fuse.mount;

import java.io.IOException;

/** Signals that mounting has failed. The message gives the directory, the cause and the remedy. */
public final class MountException extends IOException {
  private static final long serialVersionUID = 1L;

  public MountException(String message) {
    super(message);
  }

  public MountException(String message, Throwable cause) {
    super(message, cause);
  }
}
