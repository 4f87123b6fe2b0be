package io.troupe.actors.serialization;

/** Serialization or deserialization has failed. The message names the class or the cause. */
public final class SerializationException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public SerializationException(String message) {
    super(message);
  }

  public SerializationException(String message, Throwable cause) {
    super(message, cause);
  }
}
