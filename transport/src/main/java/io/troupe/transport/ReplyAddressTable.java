package io.troupe.transport;

import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.collections.IntHashSet;

/**
 * The client address of each reply stream of an {@link AeronResponseChannelUris}. Not thread-safe.
 *
 * <p>The first setup request fixes the address; Aeron alone would follow each later one. Data flows
 * only after a status message has echoed the random term id that was sent there, so a forged source
 * address cannot point replies at a third party.
 */
final class ReplyAddressTable {
  /** Beyond this the oldest request is dropped, and its client has to repeat it. */
  static final int MAX_EARLY = 4096;

  /** Setup requests for streams that are not open yet. */
  private final SequencedMap<Integer, InetSocketAddress> early = new LinkedHashMap<>();

  private final IntHashSet open = new IntHashSet();
  private final Int2ObjectHashMap<InetSocketAddress> clients = new Int2ObjectHashMap<>();

  void setupRequested(int stream, InetSocketAddress from) {
    if (open.contains(stream)) {
      clients.putIfAbsent(stream, from);
    } else if (early.putIfAbsent(stream, from) == null && early.size() > MAX_EARLY) {
      early.pollFirstEntry();
    }
  }

  /** Returns the client's address if its setup request has arrived already. */
  Optional<InetSocketAddress> open(int stream) {
    open.add(stream);
    Optional<InetSocketAddress> client = Optional.ofNullable(early.remove(stream));
    client.ifPresent(address -> clients.put(stream, address));
    return client;
  }

  boolean isClient(int stream, InetSocketAddress from) {
    return from.equals(clients.get(stream));
  }

  /** Returns the address that the stream had. */
  Optional<InetSocketAddress> close(int stream) {
    open.remove(stream);
    return Optional.ofNullable(clients.remove(stream));
  }
}
