package io.troupe.lsm.group;

/**
 * Thrown if a group's message or stored record is invalid. The message gives the location and
 * reason.
 */
public final class MalformedGroupDataException extends RuntimeException {

  private static final long serialVersionUID = 1;

  public MalformedGroupDataException(String message) {
    super(message);
  }
}
