package io.troupe.gateway.fs;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIoFixtures;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.Succession;
import io.troupe.mrc.volume.InMemoryBacklogStore;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * A client machine of a {@link ClusterSim}: the real {@link VolumeFileSystem} in a process that may
 * die, under a model of the kernel. The kernel caches attributes, and after a takeover it resends
 * the unanswered requests. The handles, request records, backlogs and write journals outlive the
 * process, as they do in the mount's shared memory, but they do not outlive the machine.
 */
final class SimMount implements OuterCache {
  private static final VolumeId VOLUME = SimMrc.PARTITION.volume();
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration ATTRIBUTE_TIMEOUT = Duration.ofSeconds(1);

  /** The kind of client that runs on the machine. */
  enum Kind {
    /** A strict mount with metadata write-back. */
    DEFERRING,
    /** A strict mount that sends each change to the MRC. */
    STRICT,
    /** A Java client: it takes no delegations, and is consistent from close to open. */
    CLOSE_TO_OPEN
  }

  private record Cached(Attributes attributes, long untilNanos) {}

  final int number;
  final Kind kind;
  final SimNetworkLink link;

  /** By inode, the locks that the next process inherits. */
  final Map<Long, List<Lock>> locks = new LinkedHashMap<>();

  /** The cache keys that the kernel was told to drop because they have changed. */
  final Set<Long> changedSubjects = new HashSet<>();

  /** How long the kernel still uses its cached names when a takeover begins. */
  Duration cachesExpireIn = Duration.ZERO;

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final List<Request<?>> requests = new ArrayList<>();
  private final Map<Long, Succession.Inherited> handles = new LinkedHashMap<>();
  private final Map<Long, Cached> attributes = new HashMap<>();
  private MemoryUnsyncedLog unsynced = new MemoryUnsyncedLog();
  private InMemoryBacklogStore backlogStore = new InMemoryBacklogStore();
  private MemoryJournalStore journals = new MemoryJournalStore();

  /** The process that serves the kernel's requests, or that served them last. */
  private Client server;

  /** The process that is taking over from a dead server. */
  private @Nullable Client successor;

  private int sessions;
  private int boots;
  private int kills;
  private long ownChanges;
  private long stuckUntilNanos;

  SimMount(int number, Kind kind, ClusterSim cluster) {
    this.number = number;
    this.kind = kind;
    this.cluster = cluster;
    this.events = cluster.events;
    this.link = new SimNetworkLink(events);
    this.server = new Client();
  }

  /** One process of the client. */
  private final class Client {
    final SimClientTransport ports = new SimClientTransport(cluster, link, number);
    ActorRef<SessionEvent> session = newSession();
    final List<ActorRef<SessionEvent>> replacedSessions = new ArrayList<>();
    final DelegationClientOptions holder =
        new DelegationClientOptions(
            events.random.nextLong() | 1, cluster.rules.ofHolders(), cluster.rules.ofWriteBack());
    final VolumeFileSystem fs;

    Client() {
      ClusterSimSettings settings = cluster.settings;
      RetryExecutor retry =
          new RetryExecutor(ports, settings.dataTimeout(), settings.slowOsdTimeout(), false);
      MetadataRpcClient mrc =
          new MetadataRpcClient(
              ports,
              new RetryExecutor(ports, settings.metadataTimeout()),
              MetadataDurability.INTERVAL);
      fs =
          new VolumeFileSystem(
              VOLUME,
              ports,
              mrc.of(VOLUME),
              new StripedIo(ThrottledObjectIoFixtures.create(ports.batchingIo(), retry)),
              retry,
              session,
              events,
              cluster.rules.ofContent(),
              new WriteMemoryBudget(
                  cluster.scenario.unsyncedMemoryBytes(), settings.dataTimeout(), ports),
              holder);
      fs.quiesce().followOnly(cluster.rules.ofSnapshots());
      fs.cachedReads().followOnly(cluster.rules.ofCaches());
      if (kind != Kind.CLOSE_TO_OPEN) {
        fs.offerDelegations();
        fs.keepBacklogsIn(backlogStore, kind == Kind.DEFERRING);
        fs.keepWritesIn(journals, true);
        fs.delegations().takeFor(SimMount.this);
      }
      if (kind == Kind.DEFERRING && cluster.scenario.defersAtOnce()) {
        takeover().metadataWriteBack().enable(backlogStore, 0);
      }
      if (kind != Kind.CLOSE_TO_OPEN) { // a Java client has no successor
        takeover().logUnsyncedIn(unsynced, List.copyOf(handles.values()));
      }
      takeover().onRollback(SimMount.this::rollBack);
      ports.after(REPORT_INTERVAL, this::report);
    }

    private ActorRef<SessionEvent> newSession() {
      return SimActorRefs.session(
          "mount-" + number + "-" + ++sessions,
          event -> ports.receive(() -> onSessionEvent(event)));
    }

    private void onSessionEvent(SessionEvent event) {
      events.trace(SimMount.this, "hears", event);
      fs.heard(event);
    }

    private void report() {
      fs.report();
      if (!replacedSessions.isEmpty() && fs.hasToldOpens()) {
        replacedSessions.forEach(cluster.mrc::sessionStopped);
        replacedSessions.clear();
      }
      ports.after(REPORT_INTERVAL, this::report);
    }

    MountProcessTakeover takeover() {
      return (MountProcessTakeover) fs.succession().orElseThrow();
    }

    void die() {
      if (ports.isAlive()) {
        ports.die();
        cluster.mrc.sessionDied(session);
      }
    }
  }

  /** The client, for a program that runs in its process. */
  VolumeFileSystem fs() {
    return server.fs;
  }

  boolean isServing() {
    return server.ports.isAlive();
  }

  /** Whether the process is serving, and neither paused nor cut off. */
  boolean isResponsive() {
    return isServing() && !server.ports.isPaused() && !link.isCut();
  }

  boolean isHolder(long holder) {
    return server.holder.id() == holder;
  }

  /** Whether the mount has completed changes that the MRC does not have yet. */
  boolean hasBacklog() {
    return server.fs.delegations() instanceof DelegationClient h && !h.behind().isEmpty();
  }

  // ---- requests

  /** A request of the kernel, with the record that makes a change happen once if it is resent. */
  private final class Request<T> implements IdempotencyRecord {
    private final Function<VolumeFileSystem, CompletionStage<Result<T>>> call;
    private final Consumer<Result<T>> reply;
    private final List<Runnable> afterwards = new ArrayList<>();
    private Optional<Note> noted = Optional.empty();
    private Optional<Note> before = Optional.empty();
    private boolean isAnswered;

    Request(
        Function<VolumeFileSystem, CompletionStage<Result<T>>> call, Consumer<Result<T>> reply) {
      this.call = call;
      this.reply = reply;
    }

    void send() {
      Client to = server;
      to.ports.run(() -> handle(to));
    }

    private void handle(Client to) {
      before = noted;
      afterwards.clear();
      var unused =
          during(() -> call.apply(to.fs))
              .whenComplete((result, failure) -> to.ports.soon(() -> answer(result, failure)));
    }

    private void answer(Result<T> result, @Nullable Throwable failure) {
      if (failure != null) {
        throw new AssertionError(failure);
      }
      requests.remove(this);
      isAnswered = true;
      afterwards.forEach(Runnable::run);
      reply.accept(result);
    }

    @Override
    public Optional<Note> before() {
      return before;
    }

    @Override
    public void note(Note note) {
      noted = Optional.of(note);
    }

    @Override
    public void afterwards(Runnable action) {
      if (isAnswered) {
        action.run();
      } else {
        afterwards.add(action);
      }
    }
  }

  /** Sends a request. The reply never comes if the machine dies first. */
  <T> void call(
      Function<VolumeFileSystem, CompletionStage<Result<T>>> call, Consumer<Result<T>> reply) {
    Request<T> request = new Request<>(call, reply);
    requests.add(request);
    if (isServing()) {
      request.send();
    }
  }

  /** Runs a step of a program later, unless the machine dies first. */
  void within(int millis, Runnable action) {
    int boot = boots;
    events.within(
        millis,
        () -> {
          if (boot == boots) {
            action.run();
          }
        });
  }

  // ---- state that a process saves for its successor before it replies

  void opened(long handle, long inode) {
    handles.put(handle, new Succession.Inherited(handle, inode, Optional.empty()));
  }

  void written(long handle) {
    Succession.Inherited known = handles.get(handle);
    Optional<Succession.Written> written = server.takeover().written(handle);
    if (known != null && written.isPresent()) {
      handles.put(handle, new Succession.Inherited(handle, known.inode(), written));
    }
  }

  private void rollBack(long inode, Supplier<Succession.Written> current) {
    handles.replaceAll(
        (number, h) ->
            h.inode() == inode
                ? new Succession.Inherited(
                    number, inode, h.written().map(w -> w.atMost(current.get())))
                : h);
  }

  /** See {@link SimClientTransport#roundTrips}. */
  long roundTrips() {
    return server.ports.roundTrips;
  }

  void released(long handle) {
    handles.remove(handle);
  }

  // ---- the kernel's cache

  Optional<Attributes> cachedAttributes(long inode) {
    return Optional.ofNullable(attributes.get(inode))
        .filter(c -> events.nanos() < c.untilNanos())
        .map(Cached::attributes);
  }

  /** Asks for attributes, and caches them for as long as the client allows. */
  void getAttributes(long inode, Consumer<Result<Attributes>> reply) {
    long version = ownChanges;
    call(
        fs -> fs.getAttributes(inode),
        (Result<Attributes> result) -> {
          if (result instanceof Result.Ok<Attributes>(Attributes a) && version == ownChanges) {
            long valid =
                Math.min(ATTRIBUTE_TIMEOUT.toNanos(), server.fs.delegations().validNanos(a));
            attributes.put(inode, new Cached(a, events.nanos() + valid));
          }
          reply.accept(result);
        });
  }

  /** A change through this mount has returned. */
  void changed(long inode) {
    ownChanges++;
    attributes.remove(inode);
  }

  @Override
  public CompletionStage<Void> recalled(List<Long> subjects, boolean changed) {
    if (changed) {
      changedSubjects.addAll(subjects);
    }
    return invalidate(() -> subjects.forEach(attributes::remove));
  }

  @Override
  public CompletionStage<Void> lost(int partition) {
    return invalidate(attributes::clear);
  }

  private CompletionStage<Void> invalidate(Runnable drop) {
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    long delay = Math.max(0, stuckUntilNanos - events.nanos());
    delay += events.random.nextLong(events.oneIn(16) ? 1_000_000_000 : 5_000_000);
    (successor == null ? server : successor)
        .ports.after(
            Duration.ofNanos(delay),
            () -> {
              drop.run();
              dropped.complete(null);
            });
    return dropped;
  }

  // ---- faults

  /** Switches to a new session, as after an eviction by a node without durable sessions. */
  void replaceSession() {
    server.replacedSessions.add(server.session);
    server.session = server.newSession();
    server.fs.continueAs(server.session);
  }

  /** Sending a request to the MRC throws until then. */
  void throwUntil(long nanos) {
    server.ports.throwsUntilNanos = nanos;
  }

  void pauseUntil(long nanos) {
    server.ports.pauseUntil(nanos);
  }

  void suspendUntil(long nanos) {
    server.ports.suspendUntil(nanos);
  }

  /** The kernel invalidates nothing until then. */
  void stallKernelUntil(long nanos) {
    stuckUntilNanos = nanos;
  }

  /** Kills the process, or its successor. Another one takes over within that time. */
  void kill(int millis) {
    kill(takeOver -> within(millis, takeOver));
  }

  /** Kills the process. Another one takes over after exactly that time. */
  void killFor(Duration time) {
    kill(takeOver -> events.after(time, takeOver));
  }

  private void kill(Consumer<Runnable> later) {
    int kill = ++kills;
    attributes.clear();
    server.die();
    if (successor != null) {
      successor.die();
    }
    Client killed = successor == null ? server : successor;
    successor = null;
    later.accept(
        () -> {
          if (kill == kills) {
            killed.ports.disconnect();
            takeOver();
          }
        });
  }

  private void takeOver() {
    events.trace(this, "begins a take-over");
    server.ports.disconnect();
    Client next = new Client();
    successor = next;
    next.ports.beforeEndTerm =
        () -> {
          // Writes that missed an OSD during the takeover are sent as after an eviction.
          if (next.takeover().recovery().hasUnsent()) {
            cluster.consistencyModel.leaseExpired(this);
          }
        };
    var unused =
        next.takeover()
            .takeOverAsync(
                server.takeover().identity(), List.copyOf(handles.values()), locks, cachesExpireIn)
            .whenComplete(
                (result, failure) ->
                    next.ports.soon(
                        () -> {
                          if (failure != null) {
                            throw new AssertionError(failure);
                          }
                          tookOver(next, result);
                        }));
  }

  private void tookOver(Client next, Result<List<Long>> result) {
    events.trace(this, "took over; lost handles:", result);
    if (result instanceof Result.Failed<?>) {
      kill(1_000);
      return;
    }
    server = next;
    successor = null;
    List.copyOf(requests).forEach(Request::send);
  }

  /** The process dies with its mount, and a new mount finds its backlog. */
  void mountAgain() {
    server.die();
    server = new Client();
    var takeover = server.takeover();
    takeover
        .gateway()
        .run(
            () -> {
              var unused = takeover.metadataWriteBack().recover(backlogStore, OptionalLong.empty());
            });
  }

  /** The machine dies with its programs. It is mounted again within that time. */
  void losePower(int millis, Runnable mounted) {
    boots++;
    server.die();
    if (successor != null) {
      successor.die();
    }
    successor = null;
    requests.clear();
    handles.clear();
    locks.clear();
    attributes.clear();
    unsynced = new MemoryUnsyncedLog();
    backlogStore = new InMemoryBacklogStore();
    journals = new MemoryJournalStore();
    within(
        millis,
        () -> {
          server = new Client();
          mounted.run();
        });
  }

  @Override
  public String toString() {
    return "mount " + number;
  }
}
