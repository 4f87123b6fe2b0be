package io.troupe.actors.volume;

import java.util.OptionalInt;

/**
 * The client and user behind a request.
 *
 * @param client the key's name if a gate has verified it; otherwise the name that the client
 *     reports
 * @param uid empty if the client does not report it, or acts on its own behalf
 */
public record Requester(String client, OptionalInt uid) {
  public static final Requester UNKNOWN = new Requester("", OptionalInt.empty());
}
