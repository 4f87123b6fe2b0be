package io.troupe.lsm.disk;

/** A read that must not wait needs the disk. It is expected, and so has no stack trace. */
public final class NotCachedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NotCachedException() {
    super("the read needs the disk", null, false, false);
  }
}
