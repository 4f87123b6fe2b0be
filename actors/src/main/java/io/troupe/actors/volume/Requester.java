package io.troupe.actors.volume;

import java.util.OptionalInt;

/**
 * Who asks for something.
 *
 * @param client the name of its key, where a gate has seen one; else what the client says of itself
 * @param uid empty where the client does not say, or nobody but itself wants it
 */
public record Requester(String client, OptionalInt uid) {
  public static final Requester UNKNOWN = new Requester("", OptionalInt.empty());
}
