package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.snapshot.RegistrationStore.Registration;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The clients that change the volume, and how far each has come with the current {@link
 * QuiesceStep}. Clients poll, so the coordinator needs no connection to them. A client gets its
 * first answer after the {@link RegistrationStore} has tried to store it.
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
   * @param wasSentStep whether a poll of the client was answered with the current step
   * @param outcome of the current step; empty until the client has finished it
   */
  record Status(
      ClientId id,
      String label,
      boolean isSilent,
      boolean wasSentStep,
      boolean hasChanged,
      Optional<Result<Done>> outcome) {}

  private static final class Client {
    final ClientId id;
    final String label;

    /** Empty for a client that only an earlier coordinator has heard from. */
    Optional<SnapshotRequest.Poll> last = Optional.empty();

    long heardMillis;
    long sentStep;
    boolean isParked;
    boolean hasLeft;
    boolean isRegistering;
    boolean isStoredAsSilent;

    Client(ClientId id, String label) {
      this.id = id;
      this.label = label;
    }

    boolean hasSent(long pollNumber) {
      return last.filter(poll -> poll.number() >= pollNumber).isPresent();
    }
  }

  private final CoordinatorServices services;
  private final Map<ClientId, Client> clients = new LinkedHashMap<>();
  private final Map<String, Integer> clientsPerKey = new HashMap<>();
  private final RegistrationStore registrations;
  private QuiesceStep step;

  QuiesceTable(
      CoordinatorServices services, SortedMap<Integer, byte[]> records, InformedStores informed) {
    this.services = services;
    // Odd, so never 0; and from the clock, so that it differs from the ids of earlier coordinators.
    this.step =
        new QuiesceStep(
            services.now().toEpochMilli() << 20 | 1, QuiesceStep.Action.RUN, 0, informed);
    this.registrations = new RegistrationStore(services);
    for (Registration stored : registrations.load(records)) {
      Client client = add(stored.id(), stored.label());
      Instant now = services.now();
      Instant heard = stored.silentSince().filter(now::isAfter).orElse(now);
      client.heardMillis = services.millis() - Duration.between(heard, now).toMillis();
      client.isStoredAsSilent = stored.silentSince().isPresent();
    }
  }

  QuiesceStep step() {
    return step;
  }

  boolean isIdle() {
    return clients.isEmpty() && registrations.isIdle();
  }

  /** Makes a new step the current one, and answers the waiting polls with it. */
  void announce(QuiesceStep.Action action, long holdMillis, InformedStores informed) {
    step = new QuiesceStep(step.id() + 2, action, holdMillis, informed);
    clients.values().forEach(this::answer);
  }

  private void answer(Client client) {
    if (client.isParked && !client.isRegistering) {
      client.isParked = false;
      client.sentStep = step.id();
      client.last.orElseThrow().replyTo().tell(Result.ok(step));
    }
  }

  void poll(SnapshotRequest.Poll poll) {
    ClientId id = ClientId.of(poll);
    Client known = clients.get(id);
    if (known == null ? !hasRoomFor(id) : known.hasLeft || known.hasSent(poll.number())) {
      poll.refuse(Errno.EAGAIN, "the poll is outdated, or the volume has too many clients");
      return;
    }
    Client client = known == null ? add(id, shortened(poll.label())) : known;
    answer(client);
    client.last = Optional.of(poll);
    client.heardMillis = services.millis();
    client.isParked = true;
    if (known == null || client.isStoredAsSilent) {
      register(client);
    } else if (poll.step() == step.id()) {
      services.schedule(
          QuiesceStep.POLL_WAIT,
          () -> {
            if (client.last.orElseThrow().number() == poll.number()) {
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

  /** Answers also after a failure, because a client that gets no answer writes anyway. */
  private void register(Client client) {
    client.isRegistering = true;
    client.isStoredAsSilent = false;
    registrations.put(
        new Registration(client.id, client.label, Optional.empty()),
        _ -> {
          client.isRegistering = false;
          answer(client);
        });
  }

  private Client add(ClientId id, String label) {
    Client client = new Client(id, label);
    clients.put(id, client);
    clientsPerKey.merge(id.keyName(), 1, Integer::sum);
    return client;
  }

  /** Keeps the entry for a while, so that a delayed poll does not register the client again. */
  void leave(ClientId id, Consumer<Result<Done>> then) {
    Client client = clients.get(id);
    if (client != null) {
      client.hasLeft = true;
      answer(client);
    }
    registrations.remove(id, then);
  }

  /** Records which clients have fallen silent, and retries failed commits. */
  void storeRegistrations() {
    for (Client client : clients.values()) {
      long silentMillis = services.millis() - client.heardMillis;
      if (silentMillis > QuiesceStep.SILENCE_LIMIT.toMillis()
          && !client.hasLeft
          && !client.isStoredAsSilent) {
        client.isStoredAsSilent = true;
        Instant since = services.now().minusMillis(silentMillis);
        registrations.put(new Registration(client.id, client.label, Optional.of(since)), _ -> {});
      }
    }
    registrations.commit();
  }

  void forgetSilent() {
    long now = services.millis();
    // Crashed clients must not fill the table, and keep live ones from registering.
    long limit = clients.size() < MAX_CLIENTS_PER_KEY ? SILENT_MILLIS : DEPARTED_MILLIS;
    List<Client> expired =
        clients.values().stream()
            .filter(c -> now - c.heardMillis > (c.hasLeft ? DEPARTED_MILLIS : limit))
            .toList();
    for (Client client : expired) {
      clients.remove(client.id);
      clientsPerKey.computeIfPresent(client.id.keyName(), (_, n) -> n == 1 ? null : n - 1);
      registrations.remove(client.id, _ -> {});
    }
  }

  /** Returns the holder ids of the clients that have closed the volume. */
  Set<Long> departedHolders() {
    return clients.values().stream()
        .filter(c -> c.hasLeft)
        .map(c -> c.id.holder())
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
                    c.id,
                    c.label,
                    now - c.heardMillis > QuiesceStep.SILENCE_LIMIT.toMillis(),
                    c.sentStep == step.id(),
                    c.last.map(SnapshotRequest.Poll::hasChanged).orElse(true),
                    c.last
                        .filter(poll -> poll.step() == step.id())
                        .flatMap(SnapshotRequest.Poll::outcome)))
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
