package io.troupe.osd.cache;

import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheRequestCodec;
import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistrationFixtures;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.fs.SimTransferResponder;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimEventLoop;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The caching OSDs of a simulated cluster: real {@link ObjectCache}s on simulated disks. It records
 * the master's content of each live object version that is listed, and checks each read from a
 * cache against it.
 */
public final class SimCaches {
  private static final long SIZE_BYTES = 1 << 30;

  /** The rest of the simulated cluster. */
  public interface Cluster {
    void send(OsdId from, OsdId to, Runnable arrives);

    /** Returns an OSD or replica set, if it is running. */
    Optional<SimOsd> store(OsdId osd);
  }

  private record VersionKey(CacheKey key, ObjectVersion version) {}

  private final SimEventLoop events;
  private final Set<CacheSafetyRule> rules;
  private final Cluster cluster;
  private final int siteCount;
  private final ClusterView view;
  private final ClusterPolicies policies;
  private final Map<OsdId, Machine> machines = new LinkedHashMap<>();
  private final Map<VersionKey, byte[]> contents = new HashMap<>();
  private boolean areStoresDecommissioned;
  private Duration transferTimeout = Duration.ofSeconds(2);
  private int lostPercent;
  private Duration requestDelay = Duration.ZERO;

  /** The sums over all caches. */
  public final CacheCounters counters = new CacheCounters();

  public SimCaches(
      SimEventLoop events,
      Set<CacheSafetyRule> rules,
      int siteCount,
      int cachesPerSite,
      ClusterView without,
      Cluster cluster) {
    this.events = events;
    this.rules = rules;
    this.cluster = cluster;
    this.siteCount = siteCount;
    List<RegisteredNode> services = new ArrayList<>(without.services());
    List<NodePolicies> labels = new ArrayList<>();
    for (int i = 0; i < siteCount * cachesPerSite; i++) {
      NodeId node = new NodeId(new UUID(7, i));
      services.add(
          new RegisteredNode(
              NodeRegistrationFixtures.create(
                  node, List.of(Role.OSD), "simulated", Optional.empty(), SIZE_BYTES, SIZE_BYTES),
              true,
              0,
              0,
              false,
              false,
              0,
              false));
      labels.add(
          new NodePolicies(
              node,
              List.of("troupe.cache=" + SIZE_BYTES, NodeLabels.SITE_KEY + "=" + siteName(i)),
              List.of()));
      machines.put(OsdId.of(node), new Machine(node, i % siteCount));
    }
    this.view =
        new ClusterView(
            without.version(),
            services,
            without.volumes(),
            without.keepers(),
            without.protocol(),
            List.of());
    this.policies = ClusterPolicies.NONE.withNodes(labels);
    machines.values().forEach(Machine::start);
  }

  public ClusterView view() {
    return view;
  }

  /** Returns the site of the mount or cache with this number. */
  public String siteName(int number) {
    return "site" + number % siteCount;
  }

  public SiteTopology topology(int number) {
    return new SiteTopology(siteName(number), policies, SiteDistances.NONE);
  }

  private Machine machine(OsdId osd) {
    return Objects.requireNonNull(machines.get(osd));
  }

  public int siteOf(OsdId cache) {
    return machine(cache).site;
  }

  public boolean isRunning(OsdId cache) {
    return machine(cache).process.isPresent();
  }

  /** Returns the space of the files on all disks. */
  public long storedBytes() {
    return machines.values().stream()
        .flatMap(m -> m.disk.entries().stream())
        .mapToLong(CachedObject::diskBytes)
        .sum();
  }

  // ---- faults

  /** Sets the space that each cache may take. */
  public void limit(long bytes) {
    machines.values().forEach(m -> m.limitBytes = bytes);
  }

  /** Makes the caches believe that all OSDs with data have left the cluster. */
  public void decommissionStores() {
    areStoresDecommissioned = true;
  }

  /** Makes some requests of caches time out without arriving, as on an overloaded machine. */
  public void loseRequests(int percent) {
    lostPercent = percent;
  }

  /** Delays all requests of caches. */
  public void delayRequests(Duration delay) {
    requestDelay = delay;
  }

  /**
   * Makes a site's caches answer probes but no fetches, which time out as late as on a real node.
   */
  public void hangFetchesFrom(int site) {
    transferTimeout = Duration.ofSeconds(30);
    machines.values().stream().filter(m -> m.site == site).forEach(m -> m.areFetchesHung = true);
  }

  public void restartSite(int site, Duration outage) {
    machines.values().stream().filter(m -> m.site == site).forEach(m -> m.restart(outage));
  }

  public void restartAll(Duration outage) {
    machines.values().forEach(m -> m.restart(outage));
  }

  /** Kills, damages and shrinks caches at random from now on. None of this may make a call fail. */
  public void injectFaults() {
    events.within(
        1_500,
        () -> {
          Machine victim = events.oneOf(List.copyOf(machines.values()));
          switch (events.random.nextInt(8)) {
            case 0 ->
                victim.restart(
                    Duration.ofMillis(events.random.nextInt(events.oneIn(4) ? 8_000 : 50)));
            case 1 -> victim.limitBytes = events.random.nextInt(64 << 10);
            case 2, 3 -> victim.limitBytes = SIZE_BYTES;
            default -> victim.disk.damage();
          }
          injectFaults();
        });
  }

  // ---- requests

  /** A request about read-only replicas has arrived at a cache or a master. */
  public void deliver(
      OsdId osd, ObjectRequest carrier, MemorySegment payload, SimTransferResponder responder) {
    if (carrier.kind() != ObjectRequest.Kind.CACHE) {
      cluster.store(osd).ifPresent(store -> store.transfer(carrier, payload, responder));
      return;
    }
    CacheRequest request = CacheRequestCodec.decode(carrier, payload).orElseThrow();
    CompletableFuture<Result<ObjectIoResult>> reply = new CompletableFuture<>();
    MemorySegment memory = MemorySegment.ofArray(new byte[carrier.lengthBytes()]);
    var unused =
        reply
            .thenAccept(
                result -> {
                  switch (result) {
                    case Result.Ok<ObjectIoResult>(ObjectIoResult ok) -> {
                      observe(osd, CacheKey.of(carrier), request, memory.asSlice(0, ok.bytes()));
                      responder.ok(memory.asSlice(0, ok.bytes()), ok.incarnation());
                    }
                    case Result.Failed<ObjectIoResult> f -> responder.failed(f.errno(), f.detail());
                  }
                })
            .exceptionally(this::failRun);
    SimTransferResponder observed = new SimTransferResponder(carrier, memory, reply);
    if (carrier.target() instanceof ObjectTarget.Cache) {
      if (request instanceof CacheRequest.Fetch && machine(osd).areFetchesHung) {
        return;
      }
      machine(osd).process.ifPresent(process -> process.cache.handle(carrier, request, observed));
    } else {
      cluster.store(osd).ifPresent(store -> store.transfer(carrier, payload, observed));
    }
  }

  /** A future would swallow the failure. */
  private @Nullable Void failRun(Throwable failure) {
    events.after(
        Duration.ZERO,
        () -> {
          throw new AssertionError(failure);
        });
    return null;
  }

  private void observe(OsdId osd, CacheKey key, CacheRequest request, MemorySegment reply) {
    if (request instanceof CacheRequest.ListVersions && key.snapshot() == 0) {
      List<ObjectVersion> versions = VersionList.decode(reply).versions();
      for (int i = 0; i < versions.size(); i++) {
        VersionKey listed = new VersionKey(key.withObject(key.object() + i), versions.get(i));
        if (listed.version().isCacheable() && !contents.containsKey(listed)) {
          cluster
              .store(osd)
              .flatMap(
                  store ->
                      store.content(
                          key.file(), listed.key().object(), listed.version().lengthBytes()))
              .ifPresent(content -> contents.put(listed, content));
        }
      }
    } else if (request instanceof CacheRequest.Read read) {
      byte[] content = contents.get(new VersionKey(key, read.version()));
      if (content != null
          && reply.mismatch(MemorySegment.ofArray(content).asSlice(read.offset(), read.length()))
              >= 0) {
        throw new AssertionError(
            "a cache has returned other bytes than the master had for " + key + " " + read);
      }
    }
  }

  private final class Machine {
    final NodeId node;
    final int site;
    final SimCacheDisk disk = new SimCacheDisk(events, rules);
    Optional<CacheProcess> process = Optional.empty();
    long limitBytes = SIZE_BYTES;
    boolean areFetchesHung;

    Machine(NodeId node, int site) {
      this.node = node;
      this.site = site;
    }

    void start() {
      CacheProcess started = new CacheProcess(this);
      process = Optional.of(started);
      started.cache.open(disk.entries(), limitBytes);
      started.tick();
    }

    void restart(Duration outage) {
      if (process.isPresent()) {
        process = Optional.empty();
        events.after(outage, this::start);
      }
    }
  }

  private final class CacheProcess implements CacheEnvironment {
    final Machine machine;
    final ObjectCache cache;
    final CacheLocator locator;

    CacheProcess(Machine machine) {
      this.machine = machine;
      this.locator = CacheLocator.of(view, topology(machine.site));
      this.cache = new ObjectCache(machine.disk.open(this::execute), this, 1_000, counters, rules);
    }

    private boolean isAlive() {
      return machine.process.equals(Optional.of(this));
    }

    void tick() {
      if (isAlive()) {
        cache.tick(machine.limitBytes);
        events.after(ObjectCache.TICK, this::tick);
      }
    }

    @Override
    public NodeId self() {
      return machine.node;
    }

    @Override
    public CacheLocator locator() {
      return locator;
    }

    @Override
    public Optional<NodeId> masterOf(OsdId store) {
      return Optional.of(store.node());
    }

    @Override
    public boolean isDecommissioned(OsdId store) {
      return areStoresDecommissioned;
    }

    @Override
    public CompletionStage<Result<ObjectIoResult>> transfer(
        NodeId node, ObjectRequest request, MemorySegment memory) {
      CompletableFuture<Result<ObjectIoResult>> answer = new CompletableFuture<>();
      CompletableFuture<Result<ObjectIoResult>> atOsd = new CompletableFuture<>();
      events.after(
          transferTimeout,
          () -> {
            atOsd.cancel(false);
            answer.complete(Result.failed(Errno.ETIMEDOUT));
          });
      var unused =
          atOsd.thenAccept(
              result ->
                  cluster.send(OsdId.of(node), OsdId.of(self()), () -> answer.complete(result)));
      MemorySegment payload =
          request.kind() == ObjectRequest.Kind.CACHE
              ? MemorySegment.ofArray(
                  SmallIoBatchCodec.payloadOf(memory).toArray(ValueLayout.JAVA_BYTE))
              : MemorySegment.NULL;
      Runnable arrives =
          () ->
              deliver(
                  OsdId.of(node),
                  request,
                  payload,
                  new SimTransferResponder(request, memory, atOsd));
      if (lostPercent == 0 || !events.chance(lostPercent)) {
        cluster.send(
            OsdId.of(self()),
            OsdId.of(node),
            requestDelay.isZero() ? arrives : () -> events.after(requestDelay, arrives));
      }
      return answer;
    }

    @Override
    public void execute(Runnable action) {
      events.within(
          1,
          () -> {
            if (isAlive()) {
              action.run();
            }
          });
    }

    @Override
    public long nanos() {
      return events.nanos();
    }

    @Override
    public long millis() {
      return events.millis();
    }
  }
}
