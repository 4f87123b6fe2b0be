package io.troupe.mrc.volume;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.delegation.DelegationUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and evicts the clients of a partition for an administrator. A client has a session for its
 * opens and locks, a lease for its delegations, or both. One thread, no I/O.
 */
final class PartitionClientAdministration {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionClientAdministration.class);

  private static final int MAX_LABELS = 4_096;
  private static final int MAX_LABEL_CHARS = 100;

  // These keep a reply small, and the partition responsive.
  private static final int MAX_CLIENTS_PER_PAGE = 32;
  private static final int MAX_ENTRIES_PER_PAGE = 1_000;

  private static final class Client {
    Optional<DelegationUsage> usage = Optional.empty();
    final List<ClientSession> sessions = new ArrayList<>(1);
  }

  private final DelegationTable delegations;
  private final ClientSessionTable sessions;
  private final PartitionOpenFileTracker opens;

  /** By holder, least recently renewed first. A label has to outlive the holder's lease. */
  private final SequencedMap<Long, String> labels = new LinkedHashMap<>();

  PartitionClientAdministration(DelegationTable delegations, PartitionOpenFileTracker opens) {
    this.delegations = delegations;
    this.sessions = opens.sessions();
    this.opens = opens;
  }

  /** Notes the label in a renewal. Clients of earlier releases send none. */
  void identify(long holder, String label) {
    if (!label.isEmpty()) {
      labels.putLast(holder, label.substring(0, Math.min(label.length(), MAX_LABEL_CHARS)));
      if (labels.size() > MAX_LABELS) {
        labels.pollFirstEntry();
      }
    }
  }

  private NavigableMap<String, Client> clients() {
    NavigableMap<String, Client> all = new TreeMap<>();
    Map<ActorRef<SessionEvent>, Long> holderOfActor = new HashMap<>();
    for (DelegationUsage usage : delegations.usage()) {
      all.computeIfAbsent(Long.toHexString(usage.holder()), id -> new Client()).usage =
          Optional.of(usage);
      delegations.session(usage.holder()).ifPresent(a -> holderOfActor.put(a, usage.holder()));
    }
    for (ClientSession s : sessions.all()) {
      // A client without open files stops renewing its session, and would seem unresponsive.
      if (!s.recorded.isEmpty() || !s.unrecordedOpens.isEmpty()) {
        long holder = s.holder != 0 ? s.holder : s.actor.map(holderOfActor::get).orElse(0L);
        String id = holder == 0 ? s.id.toString() : Long.toHexString(holder);
        all.computeIfAbsent(id, i -> new Client()).sessions.add(s);
      }
    }
    return all;
  }

  /** Answers {@link VolumeCommand.ListClients}. */
  List<ClientStatus> list(String afterId, boolean asksForLocks) {
    List<ClientStatus> page = new ArrayList<>();
    int entries = 0;
    for (Map.Entry<String, Client> e : clients().tailMap(afterId, false).entrySet()) {
      if (page.size() == MAX_CLIENTS_PER_PAGE || entries >= MAX_ENTRIES_PER_PAGE) {
        break;
      }
      Client client = e.getValue();
      List<ClientStatus> parts = new ArrayList<>();
      client.usage.ifPresent(usage -> parts.add(status(e.getKey(), usage)));
      client.sessions.forEach(s -> parts.add(status(e.getKey(), s, asksForLocks)));
      ClientStatus status = parts.stream().reduce(ClientStatus::plus).orElseThrow();
      page.add(status);
      entries += status.openInodes().size() + status.locks().size();
    }
    return page;
  }

  private ClientStatus status(String id, DelegationUsage usage) {
    return new ClientStatus(
        id,
        labels.getOrDefault(usage.holder(), ""),
        usage.silentMillis(),
        usage.delegations(),
        usage.claims(),
        usage.waiters(),
        0,
        List.of(),
        0,
        List.of());
  }

  private ClientStatus status(String id, ClientSession s, boolean asksForLocks) {
    Set<Long> open = new LinkedHashSet<>(s.recorded);
    open.addAll(s.unrecordedOpens.keySet());
    List<ClientStatus.HeldLock> locks = new ArrayList<>();
    for (long inode : s.locked.keySet()) {
      locks.addAll(opens.locks().heldBy(inode, s.actor));
      if (asksForLocks) {
        s.actor.ifPresent(actor -> opens.locks().requestReport(inode, actor));
      }
    }
    locks.sort(Comparator.comparingInt(ClientStatus.HeldLock::waiters).reversed());
    return new ClientStatus(
        id,
        labels.getOrDefault(s.holder, ""),
        sessions.silentMillis(s),
        0,
        0,
        locks.stream().mapToInt(ClientStatus.HeldLock::waiters).sum(),
        open.size(),
        open.stream().limit(ClientStatus.MAX_LISTED).toList(),
        locks.size(),
        locks.subList(0, Math.min(locks.size(), ClientStatus.MAX_LISTED)));
  }

  /** Does at once what the timeouts would do to a silent client. Ignores an unknown id. */
  void evict(PartitionId partition, String id) {
    Client client = clients().get(id);
    if (client != null) {
      LOG.warn(
          "partition={} client={} event=client-evicted cause=\"troupe session evict\"",
          partition,
          id);
      client.sessions.forEach(sessions::evict);
      client.usage.ifPresent(delegations::evict);
    }
  }
}
