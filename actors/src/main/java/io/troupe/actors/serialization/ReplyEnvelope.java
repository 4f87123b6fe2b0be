package io.troupe.actors.serialization;

/** A message that wraps a reply, and is compressed whenever that reply would be. */
public interface ReplyEnvelope {
  Object reply();
}
