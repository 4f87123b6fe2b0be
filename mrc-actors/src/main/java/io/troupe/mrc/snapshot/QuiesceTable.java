package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.volume.SnapshotRequest;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The clients that change the volume, and how far each has come with the current {@link
 * QuiesceStep}. Clients poll, so the coordinator needs no connection to them. Nothing here is
 * durable.
 */
final class QuiesceTable {
  /**
   * A silent client may be cut off and still have changes, so snapshots name it for this long. The
   * limit ends the warnings about a client that has crashed. Later only its delegations name it.
   */
  private static final long SILENT_MILLIS = 3_600_000;

  /** The entry of a client that has left outlasts its delayed polls by this time. */
  private static final long DEPARTED_MILLIS = 10_000;

  private static final int MAX_CLIENTS = 50_000;

  /** Keeps one key from filling the table, which would exclude all other clients from snapshots. */
  static final int MAX_CLIENTS_PER_KEY = 10_000;

  private static final int MAX_TEXT_CHARS = 200;

  /** Identifies a client. Clients choose their holder ids, so an id counts only within its key. */
  record ClientId(String keyName, long holder) {
    static ClientId of(SnapshotRequest.Poll poll) {
      return new ClientId(poll.keyName(), poll.client());
    }
  }

  /**
   * What the coordinator knows about a client.
   *
   * @param outcome of the current step; empty until the client has finished it
   */
  record Status(
      ClientId id,
      String label,
      boolean isSilent,
      boolean hasChanged,
      Optional<Result<Done>> outcome) {}

  private static final class Client {
    SnapshotRequest.Poll last;
    long heardMillis;
    boolean isParked;
    boolean hasLeft;

    Client(SnapshotRequest.Poll first) {
      this.last = first;
    }
  }

  private final CoordinatorServices services;
  private final Map<ClientId, Client> clients = new LinkedHashMap<>();
  private final Map<String, Integer> clientsPerKey = new HashMap<>();
  private QuiesceStep step;

  QuiesceTable(CoordinatorServices services, InformedStores informed) {
    this.services = services;
    // Odd, so never 0; and from the clock, so that it differs from the ids of earlier coordinators.
    this.step =
        new QuiesceStep(
            services.now().toEpochMilli() << 20 | 1, QuiesceStep.Action.RUN, 0, informed);
  }

  QuiesceStep step() {
    return step;
  }

  boolean isEmpty() {
    return clients.isEmpty();
  }

  /** Makes a new step the current one, and answers the waiting polls with it. */
  void announce(QuiesceStep.Action action, long holdMillis, InformedStores informed) {
    step = new QuiesceStep(step.id() + 2, action, holdMillis, informed);
    clients.values().forEach(this::answer);
  }

  private void answer(Client client) {
    if (client.isParked) {
      client.isParked = false;
      client.last.replyTo().tell(Result.ok(step));
    }
  }

  void poll(SnapshotRequest.Poll poll) {
    ClientId id = ClientId.of(poll);
    Client known = clients.get(id);
    if (known == null ? !hasRoomFor(id) : known.hasLeft || poll.number() <= known.last.number()) {
      poll.refuse(Errno.EAGAIN, "the poll is outdated, or the volume has too many clients");
      return;
    }
    Client client = known == null ? register(id, poll) : known;
    answer(client);
    client.last = poll;
    client.heardMillis = services.millis();
    client.isParked = true;
    if (poll.step() == step.id()) {
      services.schedule(
          QuiesceStep.POLL_WAIT,
          () -> {
            if (client.last.number() == poll.number()) {
              answer(client);
            }
          });
    } else {
      answer(client);
    }
  }

  private boolean hasRoomFor(ClientId id) {
    return clients.size() < MAX_CLIENTS
        && (id.keyName().isEmpty()
            || clientsPerKey.getOrDefault(id.keyName(), 0) < MAX_CLIENTS_PER_KEY);
  }

  private Client register(ClientId id, SnapshotRequest.Poll first) {
    Client client = new Client(first);
    clients.put(id, client);
    countClient(id);
    return client;
  }

  private void countClient(ClientId id) {
    clientsPerKey.merge(id.keyName(), 1, Integer::sum);
  }

  /** Keeps the entry for a while, so that a delayed poll does not register the client again. */
  void leave(ClientId id) {
    Client client = clients.get(id);
    if (client != null) {
      client.hasLeft = true;
      answer(client);
    }
  }

  void forgetSilent() {
    long now = services.millis();
    // Crashed clients must not fill the table, and keep live ones from registering.
    long limit = clients.size() < MAX_CLIENTS_PER_KEY ? SILENT_MILLIS : DEPARTED_MILLIS;
    if (clients
        .values()
        .removeIf(c -> now - c.heardMillis > (c.hasLeft ? DEPARTED_MILLIS : limit))) {
      clientsPerKey.clear();
      clients.keySet().forEach(this::countClient);
    }
  }

  /** Returns the holder ids of the clients that have closed the volume. */
  Set<Long> departedHolders() {
    return clients.values().stream()
        .filter(c -> c.hasLeft)
        .map(c -> c.last.client())
        .collect(Collectors.toSet());
  }

  boolean hasLeft(ClientId id) {
    Client client = clients.get(id);
    return client != null && client.hasLeft;
  }

  List<Status> statuses() {
    long now = services.millis();
    return clients.values().stream()
        .filter(c -> !c.hasLeft)
        .map(
            c ->
                new Status(
                    ClientId.of(c.last),
                    shortened(c.last.label()),
                    now - c.heardMillis > QuiesceStep.SILENCE_LIMIT.toMillis(),
                    c.last.hasChanged(),
                    c.last.outcome().filter(o -> c.last.step() == step.id())))
        .toList();
  }

  /** Limits a client's text, and keeps it on one line. */
  static String shortened(String text) {
    return text.codePoints()
        .limit(MAX_TEXT_CHARS)
        .map(c -> Character.isISOControl(c) ? '?' : c)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }
}
