package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/** Decides for the DIR, without Pekko, clock or I/O. */
final class DirectoryCore {
  /** Volumes that are being made or removed at a time; each is asked again every second. */
  static final int MAX_UNDER_WAY = 100;

  /** A majority of more would have to answer each change. */
  static final int MAX_METADATA_REPLICAS = 7;

  /** Likewise of content. */
  static final int MAX_REPLICAS = 7;

  /** Each is a group of its own where its metadata are replicated, and asked for each statfs. */
  static final int MAX_PARTITIONS = 64;

  /** What several nodes keep together is one proposal, of at most 1 MiB. */
  private static final long MAX_BYTES = 960 << 10;

  /** Leases, and the times of files, are out by as much; less may be the way of a heartbeat. */
  private static final long MILLIS_OF_CLOCKS_THAT_AGREE = 2_000;

  /** Of so many heartbeats the quickest tells what a clock shows. */
  private static final int CLOCKS_SEEN = 10;

  /**
   * To look for a set whose place another OSD is better for takes some milliseconds, and each move
   * may be a pause for clients.
   */
  private static final Duration MOVE_INTERVAL = Duration.ofSeconds(5);

  /** A set stays for ever: none is made for an OSD that was there for less, without a break. */
  static final Duration STEADY = Duration.ofMinutes(1);

  /**
   * Sets are spread best when all OSDs that start one after the other are there. One that comes and
   * goes all the time keeps the others waiting for no longer than this.
   */
  static final Duration WAITS_FOR_MORE = Duration.ofMinutes(5);

  private final DirectoryLimits limits;
  private final Instant started;

  /** What was known before it started; empty: whoever was not heard of is offline. */
  private final Optional<DirectoryView> before;

  private Instant nextMove = Instant.MIN;
  private final ViewHistory history = new ViewHistory();
  private final WitnessPlan witnesses = new WitnessPlan();

  /** What heartbeats said last; not durable. */
  private final Map<NodeId, Heard> heard = new HashMap<>();

  /**
   * The last heartbeat of a service.
   *
   * @param since when it is online without a break, as far as this DIR has seen
   */
  private record Heard(ServiceRecord record, Instant at, Instant since) {}

  /** How far the clocks of those were ahead of this one, by their last heartbeats. */
  private final Map<NodeId, Deque<Long>> aheadMillis = new HashMap<>();

  /** To which whoever it has not heard of is offline. */
  DirectoryCore(DirectoryLimits limits, Instant started) {
    this(limits, started, Optional.empty());
  }

  /**
   * That takes over from another node, to which services are as they were there for as long as a
   * service may be silent: they had no time to be heard of.
   *
   * @param before the newest view of the other that this node has seen
   */
  DirectoryCore(DirectoryLimits limits, Instant started, DirectoryView before) {
    this(limits, started, Optional.of(before));
  }

  private DirectoryCore(DirectoryLimits limits, Instant started, Optional<DirectoryView> before) {
    this.limits = limits;
    this.started = started;
    this.before = before;
  }

  /** Views given out from now on are newer than all of earlier incarnations. */
  void begin(long incarnation) {
    history.begin(incarnation);
  }

  /**
   * Notes a heartbeat; the state changes only where more than load did. EAGAIN where there is no
   * room for one more service, EINVAL where it does not understand the others: it may have joined
   * when nobody knew yet what the cluster speaks.
   */
  Result<Optional<DirectoryState>> heartbeat(
      DirectoryState state, ServiceRecord service, Instant now) {
    if (service.protocol() < state.protocol()) {
      return Result.failed(
          Errno.EINVAL,
          "it knows protocol %d, and the cluster uses %d: install the version that the other nodes run"
              .formatted(service.protocol(), state.protocol()));
    }
    boolean registered = state.services().stream().anyMatch(s -> s.node().equals(service.node()));
    if (!registered && state.services().size() >= limits.maxServices()) {
      return Result.failed(
          Errno.EAGAIN, "registered are " + limits.maxServices() + " services already");
    }
    if (!registered && isFull(state.with(service))) {
      return Result.failed(Errno.EAGAIN, "the DIR is full");
    }
    Heard last = heard.get(service.node());
    Instant since =
        last != null && silentMillis(last.at(), now) <= limits.offlineAfter().toMillis()
            ? last.since()
            : now;
    heard.put(service.node(), new Heard(service, now, since));
    boolean same = state.services().stream().anyMatch(s -> sameService(s, service));
    DirectoryState next =
        (same ? state : state.with(service)).withSpokenProtocol(s -> hasEnded(s, now));
    return Result.ok(
        same && next.protocol() == state.protocol() ? Optional.empty() : Optional.of(next));
  }

  /**
   * A mount of an earlier version was a node, and nobody says when it ends. It keeps nothing, so
   * that it is waited for no longer than an OSD is; should it come back it has to be upgraded.
   */
  private boolean hasEnded(ServiceRecord s, Instant now) {
    return s.roles().equals(List.of(Role.GATEWAY))
        && silence(s.node(), now).compareTo(limits.replaceAfter()) > 0;
  }

  /**
   * Notes what the clock of a service shows. A heartbeat that was long on its way makes it look
   * late, so that the quickest of the last ones counts.
   */
  void showsTime(NodeId node, Instant shown, Instant now) {
    if (heard.containsKey(node)) {
      Deque<Long> seen = aheadMillis.computeIfAbsent(node, n -> new ArrayDeque<>());
      seen.add(Duration.between(now, shown).toMillis());
      if (seen.size() > CLOCKS_SEEN) {
        seen.remove();
      }
    }
  }

  /**
   * Drops services that were silent for long and can hold nothing. An OSD may hold objects of any
   * volume, and stays; so do the members of a partition or of the DIR. What is dropped by mistake
   * registers itself again.
   */
  Optional<DirectoryState> forget(DirectoryState state, Instant now) {
    List<ServiceRecord> kept =
        state.services().stream().filter(s -> holds(state, s) || !isLongGone(s, now)).toList();
    if (kept.size() == state.services().size()) {
      return Optional.empty();
    }
    heard.keySet().retainAll(kept.stream().map(ServiceRecord::node).toList());
    aheadMillis.keySet().retainAll(heard.keySet());
    return Optional.of(state.withServices(kept));
  }

  /**
   * Gives the places of OSDs that are gone to others, and then of those that are to go or have more
   * than their share; empty where there is nothing to do.
   *
   * @param bytes how much a set holds; 0 where nobody knows
   */
  Optional<DirectoryState> heal(DirectoryState state, ToLongFunction<OsdSet> bytes, Instant now) {
    if (state.sets().isEmpty()) {
      return Optional.empty();
    }
    List<ServiceRecord> online = onlineOsds(state, now);
    List<ServiceRecord> staying = staying(state, now);
    List<OsdSet> healed =
        SetPlan.heal(state.sets(), online, staying, node -> isGone(state, node, now), bytes);
    if (!healed.isEmpty()) {
      return Optional.of(state.with(healed));
    }
    List<OsdSet> witnessed =
        witnesses.changes(state, staying, node -> isGone(state, node, now), now);
    if (!witnessed.isEmpty()) {
      return Optional.of(state.with(witnessed));
    }
    if (now.isBefore(nextMove) || !SetPlan.isAtRest(state.sets(), online)) {
      return Optional.empty();
    }
    Optional<OsdSet> moved = move(state, online, bytes);
    if (moved.isEmpty() || state.draining().isEmpty()) { // somebody may wait for a drain
      nextMove = now.plus(MOVE_INTERVAL);
    }
    return moved.map(m -> state.with(List.of(m)));
  }

  private Optional<OsdSet> move(
      DirectoryState state, List<ServiceRecord> online, ToLongFunction<OsdSet> bytes) {
    Set<NodeId> leaving = new HashSet<>(state.draining());
    online.stream().filter(s -> s.storageFault().isPresent()).forEach(s -> leaving.add(s.node()));
    return SetPlan.move(
        state.sets(),
        online,
        leaving::contains,
        !limits.balanceInterval().isZero() && state.protocol() >= Protocol.DRAINING,
        bytes);
  }

  /**
   * Adds sets until there are as many as OSDs that stay, when those that there are have spread;
   * empty where there is nothing to do.
   *
   * @param bytes how much a set holds; 0 where nobody knows
   */
  Optional<DirectoryState> grow(DirectoryState state, ToLongFunction<OsdSet> bytes, Instant now) {
    List<ServiceRecord> staying = staying(state, now);
    List<ServiceRecord> steady = staying.stream().filter(s -> isThereFor(s, STEADY, now)).toList();
    if (steady.size() < staying.size()
        && !steady.stream().allMatch(s -> isThereFor(s, WAITS_FOR_MORE, now))) {
      return Optional.empty();
    }
    List<OsdSet> more = WitnessPlan.forNew(state, SetPlan.grown(state.sets(), steady), steady);
    return more.isEmpty()
        ? Optional.empty()
        : Optional.of(state.with(more)).filter(s -> !isFull(s) && haveSpread(state, bytes, now));
  }

  /**
   * Whether no set moves, or is about to. Shares are counted in places: empty sets would fill those
   * of new OSDs, and content would stay on the old ones for good. A set of which one is away does
   * not move just now, but may when that one is back.
   */
  private boolean haveSpread(DirectoryState state, ToLongFunction<OsdSet> bytes, Instant now) {
    List<ServiceRecord> online = onlineOsds(state, now);
    Set<NodeId> there = SetPlan.nodes(online);
    return SetPlan.isAtRest(state.sets(), online)
        && state.sets().stream()
            .flatMap(s -> s.keepers().keepers().stream())
            .allMatch(n -> there.contains(n) || isGone(state, n, now))
        && move(state, online, bytes).isEmpty();
  }

  private boolean isThereFor(ServiceRecord online, Duration least, Instant now) {
    return !now.isBefore(Objects.requireNonNull(heard.get(online.node())).since().plus(least));
  }

  /** With the room that they had a moment ago. */
  private List<ServiceRecord> onlineOsds(DirectoryState state, Instant now) {
    return heard(state, Role.OSD, now).stream()
        .map(n -> Objects.requireNonNull(heard.get(n)).record())
        .toList();
  }

  private boolean isGone(DirectoryState state, NodeId node, Instant now) {
    Optional<ServiceRecord> known =
        state.services().stream().filter(s -> s.node().equals(node)).findFirst();
    return known.isEmpty() || !known.get().has(Role.OSD) || isGone(known.get(), now);
  }

  /** Its place in sets is another one's: lost, or silent for longer than anybody waits. */
  private boolean isGone(ServiceRecord service, Instant now) {
    return service.isGivenUp()
        || (service.has(Role.OSD)
            && silence(service.node(), now).compareTo(limits.replaceAfter()) > 0);
  }

  /** What lies on a node that is lost for good is waited for by nobody. */
  Result<Optional<DirectoryState>> giveUp(DirectoryState state, NodeId node, Instant now) {
    Optional<ServiceRecord> found =
        state.services().stream().filter(s -> s.node().equals(node)).findFirst();
    if (found.isEmpty()) {
      return Result.failed(Errno.ENOENT, "no node " + node);
    }
    if (status(found.get(), now).online()) {
      return Result.failed(Errno.EBUSY, "node " + node + " is online");
    }
    heard.remove(node);
    aheadMillis.remove(node);
    return Result.ok(
        found.get().isGivenUp()
            ? Optional.empty()
            : Optional.of(state.with(found.get().givenUp()).draining(node, false)));
  }

  /**
   * From now on an OSD gets nothing new, and what it has goes to others; or not any more. EINVAL
   * where new files of some volume would find no place then.
   */
  Result<Optional<DirectoryState>> drain(
      DirectoryState state, NodeId node, boolean drains, Instant now) {
    if (state.services().stream().noneMatch(s -> s.node().equals(node) && s.has(Role.OSD))) {
      return Result.failed(Errno.ENOENT, "no OSD " + node);
    }
    if (state.protocol() < Protocol.DRAINING) {
      return Result.failed(
          Errno.EAGAIN,
          "to drain an OSD needs a newer version of Troupe than some of the registered nodes run");
    }
    if (state.draining().contains(node) == drains) {
      return Result.ok(Optional.empty());
    }
    DirectoryState next = state.draining(node, drains);
    int left = staying(next, now).size();
    Optional<VolumeRecord> tooWide =
        state.volumes().stream()
            .filter(v -> v.policy().replicas() == 1 && v.policy().striping().width() > left)
            .findFirst();
    return drains && tooWide.isPresent()
        ? Result.failed(
            Errno.EINVAL,
            "new files of volume %s need %d OSDs, and only %d others are there: start one more first"
                .formatted(tooWide.get().name(), tooWide.get().policy().striping().width(), left))
        : Result.ok(Optional.of(next));
  }

  /** OSDs that are there, and are to be. */
  private List<ServiceRecord> staying(DirectoryState state, Instant now) {
    return onlineOsds(state, now).stream()
        .filter(s -> !state.draining().contains(s.node()) && s.storageFault().isEmpty())
        .toList();
  }

  /** Who can be master of something. */
  Set<NodeId> mayServe(DirectoryState state, Instant now) {
    Set<NodeId> nodes = new HashSet<>(heard(state, Role.MRC, now));
    staying(state, now).forEach(s -> nodes.add(s.node()));
    return nodes;
  }

  private static boolean holds(DirectoryState state, ServiceRecord s) {
    return s.has(Role.OSD)
        || s.isGivenUp() // who still has something of it to delete asks for it
        || state.keepers().filter(dir -> dir.keepers().contains(s.node())).isPresent()
        || state.volumes().stream().anyMatch(v -> v.members().contains(s.node()));
  }

  private boolean isLongGone(ServiceRecord s, Instant now) {
    return silence(s.node(), now).compareTo(limits.forgetAfter()) > 0;
  }

  /** Heartbeats are not durable: after a restart of the DIR the time begins anew. */
  private Duration silence(NodeId node, Instant now) {
    Heard h = heard.get(node);
    return Duration.between(h == null ? started : h.at(), now);
  }

  /** But for its load. */
  static boolean sameService(ServiceRecord a, ServiceRecord b) {
    return a.node().equals(b.node())
        && a.roles().equals(b.roles())
        && a.address().equals(b.address())
        && a.stream().equals(b.stream())
        && a.capacityBytes() == b.capacityBytes()
        && a.build().equals(b.build())
        && a.zone().equals(b.zone())
        && hasOnlyCopies(a) == hasOnlyCopies(b)
        && a.damagedObjects() == b.damagedObjects()
        && a.storageFault().equals(b.storageFault())
        && a.requestPort() == b.requestPort()
        && a.officePort() == b.officePort();
  }

  /** Where nobody knows it may have some. */
  private static boolean hasOnlyCopies(ServiceRecord s) {
    return s.onlyHere().orElse(1L) > 0;
  }

  DirectoryView view(DirectoryState state, Instant now) {
    note(state, now);
    return history.view();
  }

  /** What has changed since that view. */
  DirectoryNews news(DirectoryState state, ViewVersion known, Instant now) {
    note(state, now);
    return history.since(known);
  }

  private void note(DirectoryState state, Instant now) {
    history.note(
        state.services().stream()
            .map(
                s ->
                    status(s, now)
                        .draining(state.draining().contains(s.node()))
                        .gone(isGone(s, now)))
            .toList(),
        state.volumes(),
        state.keepers(),
        state.protocol(),
        state.sets());
  }

  private ServiceStatus status(ServiceRecord stored, Instant now) {
    Heard h = heard.get(stored.node());
    if (h == null) {
      return inherited(stored, now);
    }
    long silent = silentMillis(h.at(), now);
    long ahead =
        aheadMillis.getOrDefault(stored.node(), new ArrayDeque<>()).stream()
            .mapToLong(a -> a)
            .max()
            .orElse(0);
    return new ServiceStatus(
        h.record(),
        silent <= limits.offlineAfter().toMillis(),
        silent,
        Math.abs(ahead) < MILLIS_OF_CLOCKS_THAT_AGREE ? 0 : ahead / 1000);
  }

  /** One that was not heard of yet. What the view before does not know has come since. */
  private ServiceStatus inherited(ServiceRecord stored, Instant now) {
    ServiceStatus offline = new ServiceStatus(stored, false, Long.MAX_VALUE);
    long since = silentMillis(started, now);
    if (before.isEmpty() || since > limits.offlineAfter().toMillis()) {
      return offline;
    }
    ServiceStatus was =
        before.get().service(stored.node()).orElse(new ServiceStatus(stored, true, 0));
    return was.online()
        ? new ServiceStatus(was.record(), true, was.silentMillis() + since)
        : offline;
  }

  private static long silentMillis(Instant since, Instant now) {
    return Math.max(0, Duration.between(since, now).toMillis());
  }

  /** A new volume on the MRCs that have the fewest partitions, or why there can be none. */
  Result<VolumeRecord> plan(
      DirectoryState state,
      String name,
      VolumePolicy policy,
      int metadataReplicas,
      int partitions,
      VolumeId id,
      Instant now) {
    Optional<String> flaw = flawIn(name);
    if (flaw.isPresent()) {
      return Result.failed(Errno.EINVAL, "volume name " + flaw.get());
    }
    if (state.volume(name).filter(v -> v.state() != VolumeRecord.State.REMOVING).isPresent()) {
      return Result.failed(Errno.EEXIST, "volume " + name + " exists");
    }
    if (isBusy(state)) {
      return Result.failed(Errno.EAGAIN, MAX_UNDER_WAY + " volumes are being made or removed");
    }
    // As the placement of new files does: a volume whose files cannot be made is of no use.
    int width = policy.striping().width();
    int online = staying(state, now).size();
    if (online < width && policy.replicas() == 1) {
      long registered = state.services().stream().filter(s -> s.has(Role.OSD)).count();
      return Result.failed(
          registered < width ? Errno.EINVAL : Errno.EAGAIN,
          "width %d needs as many OSDs, online are %d of %d".formatted(width, online, registered));
    }
    Result<VolumeRecord> planned =
        PartitionPlan.partitions(state, metadataReplicas, partitions, heard(state, Role.MRC, now))
            .map(parts -> new VolumeRecord(id, name, policy, parts, VolumeRecord.State.CREATING));
    return planned instanceof Result.Ok<VolumeRecord>(VolumeRecord volume)
            && isFull(state.with(volume))
        ? Result.failed(Errno.ENOSPC, "the DIR is full")
        : planned;
  }

  /** The sets of OSDs that a new volume needs and there are not yet, or why it cannot have them. */
  Result<List<OsdSet>> sets(DirectoryState state, VolumePolicy policy, Instant now) {
    return sets(state, policy.replicas(), policy.striping().width(), now);
  }

  /** The same for files with so many copies that are striped over so many sets. */
  Result<List<OsdSet>> sets(DirectoryState state, int replicas, int width, Instant now) {
    if (replicas == 1) {
      return Result.ok(List.of());
    }
    if (replicas < 1 || replicas > MAX_REPLICAS) {
      return Result.failed(
          Errno.EINVAL, "replicas must be 1 to " + MAX_REPLICAS + ", not " + replicas);
    }
    if (state.protocol() < Protocol.SETS) {
      return Result.failed(
          Errno.EAGAIN,
          "replicas need a newer version of Troupe than some of the registered nodes run");
    }
    List<ServiceRecord> online = staying(state, now);
    if (online.size() < replicas) {
      long registered = state.services().stream().filter(s -> s.has(Role.OSD)).count();
      return Result.failed(
          registered < replicas ? Errno.EINVAL : Errno.EAGAIN,
          "%d replicas need as many OSDs, online are %d of %d"
              .formatted(replicas, online.size(), registered));
    }
    return Result.ok(
        WitnessPlan.forNew(state, SetPlan.missing(state.sets(), replicas, online, width), online));
  }

  private boolean isFull(DirectoryState state) {
    return before.isPresent() && isTooLargeForSeveral(state);
  }

  /** Whether it can be kept on one node only. */
  static boolean isTooLargeForSeveral(DirectoryState state) {
    return state.sizeBytes() > MAX_BYTES;
  }

  /** Who is online by a word of its own: what is inherited may be the node that has just gone. */
  List<NodeId> heard(DirectoryState state, Role role, Instant now) {
    return state.services().stream()
        .filter(s -> heard.containsKey(s.node()))
        .map(s -> status(s, now))
        .filter(s -> s.online() && s.record().has(role))
        .map(s -> s.record().node())
        .toList();
  }

  boolean isBusy(DirectoryState state) {
    return state.volumes().stream().filter(v -> v.state() != VolumeRecord.State.ACTIVE).count()
        >= MAX_UNDER_WAY;
  }

  /**
   * A volume has done what it was asked for when its record was this one. Empty where the record is
   * another by now: an answer to Initialize that comes late says nothing about Destroy.
   */
  Optional<DirectoryState> done(DirectoryState state, VolumeRecord asked) {
    return state
        .volume(asked.id())
        .filter(v -> v.state() == asked.state())
        .flatMap(
            v ->
                switch (v.state()) {
                  case CREATING -> Optional.of(state.with(v.in(VolumeRecord.State.ACTIVE)));
                  case REMOVING -> Optional.of(state.without(v));
                  case ACTIVE -> Optional.empty();
                });
  }

  private static Optional<String> flawIn(String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < 1 || bytes > 255) {
      return Optional.of("must have 1 to 255 bytes, not " + bytes);
    }
    if (name.equals(".") || name.equals("..")) {
      return Optional.of("must not be " + name);
    }
    return name.chars().anyMatch(c -> c == '/' || c == '@' || Character.isISOControl(c))
        ? Optional.of("must not have a slash, '@' or control characters: " + name)
        : Optional.empty();
  }
}
