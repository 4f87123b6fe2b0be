package io.troupe.mrc.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.namespace.SnapshotRecords;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, lists and removes a volume's snapshots, and runs its schedule. {@link SnapshotAttempt}
 * takes a snapshot, and {@link SnapshotDistributor} does the background work. Single-threaded.
 */
public final class SnapshotCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCoordinator.class);

  private static final Duration TICK = Duration.ofMillis(500);

  /** Well below the timeout of a client's request. */
  private static final Duration REPLY_WAIT = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final long SCHEDULE_RETRY_MILLIS = 60_000;

  private static final int MAX_QUEUED = 16;
  private static final int MAX_REMEMBERED_FAILURES = 64;

  /** At up to 3 bytes each, this keeps the list of snapshots well within one message. */
  private static final int MAX_LISTED_LABEL_CHARS = 128 << 10;

  /** Installed Samba configurations parse these names to list Previous Versions. */
  private static final DateTimeFormatter TIME_NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd_HH-mm-ss").withZone(ZoneOffset.UTC);

  /** A snapshot that is waiting or being taken, with the callbacks that want its result. */
  private record Creation(
      String name,
      SnapshotInfo.Origin origin,
      long token,
      List<Consumer<Result<SnapshotInfo>>> waiting) {}

  private final VolumeId volume;
  private final CoordinatorServices services;
  private final CatalogStore catalog;
  private final QuiesceTable clients;
  private final SnapshotDistributor distributor;
  private final Deque<Creation> creations = new ArrayDeque<>();
  private final SequencedMap<Long, Result<SnapshotInfo>> failures = new LinkedHashMap<>();

  /** By then every live client of an earlier coordinator has polled this one. */
  private final long readyMillis;

  private Optional<SnapshotAttempt> attempt = Optional.empty();
  private Optional<String> scheduleFailure = Optional.empty();
  private long scheduleRetryMillis = Long.MIN_VALUE;

  private boolean isTicking;

  /**
   * Resumes from the stored records.
   *
   * @param isNewVolume whether no client can have used the volume yet
   */
  public SnapshotCoordinator(
      VolumeId volume,
      CoordinatorServices services,
      SortedMap<Integer, byte[]> records,
      boolean isNewVolume) {
    this.volume = volume;
    this.services = services;
    this.catalog = new CatalogStore(services, SnapshotCatalog.decode(records), this::advance);
    this.clients = new QuiesceTable(services, records, catalog.get().installed().informed());
    this.distributor = new SnapshotDistributor(services, catalog);
    this.readyMillis = services.millis() + (isNewVolume ? 0 : QuiesceStep.SILENCE_LIMIT.toMillis());
  }

  /** Whether a coordinator with these records has to run even if no client uses the volume. */
  public static boolean hasBackgroundWork(SnapshotRecords records) {
    return records
        .catalogHead()
        .map(head -> SnapshotCatalog.decode(new TreeMap<>(Map.of(0, head))))
        .filter(
            c ->
                c.schedule().isPresent()
                    || c.pending() != 0
                    || !c.removing().isEmpty()
                    || !c.installed().informed().areAll())
        .isPresent();
  }

  /** Starts the background work. */
  public void begin() {
    advance();
  }

  public void handle(SnapshotRequest.ToCoordinator request) {
    switch (request) {
      case SnapshotRequest.Create r -> create(r);
      case SnapshotRequest.ListAll r ->
          r.replyTo()
              .tell(
                  Result.ok(
                      new SnapshotList(
                          listed(),
                          catalog.get().removing().size(),
                          catalog.get().schedule(),
                          scheduleFailure,
                          Optional.of(catalog.get().settings().delay().until())
                              .filter(services.now()::isBefore))));
      case SnapshotRequest.Remove r -> remove(r.number(), r.replyTo()::tell);
      case SnapshotRequest.SetSchedule r -> setSchedule(r);
      case SnapshotRequest.GetDirectoryName r ->
          r.replyTo().tell(Result.ok(catalog.get().settings().directoryName()));
      case SnapshotRequest.SetDirectoryName r -> {
        if (SnapshotDirectoryNames.isValid(r.name())) {
          catalog.update(c -> c.withDirectoryName(r.name()), r.replyTo()::tell);
        } else {
          r.refuse(Errno.EINVAL, "the snapshot directory needs a file name that starts with a dot");
        }
      }
      case SnapshotRequest.Poll r -> {
        clients.poll(r);
        attempt.ifPresent(SnapshotAttempt::check);
        scheduleTick();
      }
      case SnapshotRequest.Leave r -> {
        clients.leave(new QuiesceTable.ClientId(r.keyName(), r.client()), r.replyTo()::tell);
        attempt.ifPresent(SnapshotAttempt::check);
      }
    }
  }

  // ---- background work

  private void advance() {
    SnapshotCatalog now = catalog.get();
    if (attempt.isEmpty() && catalog.isIdle()) {
      if (now.pending() != 0) { // its attempt has failed, here or at an earlier coordinator
        catalog.update(c -> c.without(c.pending()), result -> {});
      } else if (!clients.step().informed().equals(now.installed().informed())) {
        clients.announce(QuiesceStep.Action.RUN, 0, now.installed().informed());
      }
    }
    distributor.advance();
    scheduleTick();
  }

  private void scheduleTick() {
    if (!isTicking
        && (catalog.get().set().version() > 0
            || catalog.get().schedule().isPresent()
            || !clients.isIdle())) {
      isTicking = true;
      services.schedule(
          TICK,
          () -> {
            isTicking = false;
            tick();
          });
    }
  }

  private void tick() {
    if (attempt.isEmpty()) {
      clients.forgetSilent();
    }
    clients.storeRegistrations();
    catalog.get().schedule().ifPresent(this::runSchedule);
    advance();
  }

  private void runSchedule(SnapshotSchedule schedule) {
    List<SnapshotInfo> own =
        catalog.get().snapshots().stream()
            .filter(s -> s.origin() == SnapshotInfo.Origin.SCHEDULE)
            .toList();
    if (catalog.isIdle()) {
      schedule.expired(own).stream()
          .filter(s -> !catalog.get().settings().delay().spares(s, services.now()))
          .forEach(s -> remove(s.number(), result -> {}));
    }
    long seconds = schedule.every().toSeconds();
    long interval = services.now().getEpochSecond() / seconds;
    if (creations.isEmpty()
        && services.millis() >= scheduleRetryMillis
        && own.stream().noneMatch(s -> s.created().seconds() / seconds == interval)) {
      enqueue(
          new Creation(
              "",
              SnapshotInfo.Origin.SCHEDULE,
              services.random(),
              List.of(
                  result -> {
                    scheduleFailure =
                        result instanceof Result.Failed<SnapshotInfo> f
                            ? Optional.of(f.detail())
                            : Optional.empty();
                    scheduleRetryMillis =
                        scheduleFailure.isEmpty()
                            ? Long.MIN_VALUE
                            : services.millis()
                                + Math.min(SCHEDULE_RETRY_MILLIS, schedule.every().toMillis());
                  })));
    }
  }

  // ---- requests

  /** Returns the snapshots. If they have left out very much, the older ones lack the details. */
  private List<SnapshotInfo> listed() {
    List<SnapshotInfo> newestFirst = new ArrayList<>();
    int chars = 0;
    for (SnapshotInfo s : catalog.get().snapshots().reversed()) {
      chars += s.leftOut().stream().mapToInt(String::length).sum();
      newestFirst.add(
          chars <= MAX_LISTED_LABEL_CHARS || s.leftOut().isEmpty()
              ? s
              : new SnapshotInfo(
                  s.number(), s.name(), s.created(), s.origin(), List.of("some clients or files")));
    }
    return newestFirst.reversed();
  }

  private void remove(int number, Consumer<Result<Done>> answer) {
    // Only listed snapshots: the number of a pending one is not a client's to remove.
    catalog.update(c -> c.pending() == number ? c : c.without(number), answer);
  }

  private void setSchedule(SnapshotRequest.SetSchedule request) {
    if (request.schedule().filter(s -> !isValid(s)).isPresent()) {
      request.refuse(
          Errno.EINVAL,
          "a schedule needs an interval of at least 1 s, and must keep from 1 to "
              + (SnapshotInfo.MAX_PER_VOLUME - 1)
              + " snapshots");
      return;
    }
    scheduleFailure = Optional.empty();
    scheduleRetryMillis = Long.MIN_VALUE;
    Optional<Instant> delayUntil =
        request.delaySeconds() > 0
            ? Optional.of(services.now().plusSeconds(request.delaySeconds()))
            : Optional.empty();
    catalog.update(c -> c.withSchedule(request.schedule(), delayUntil), request.replyTo()::tell);
  }

  /** The catalog stores the retention as text, and must be able to read it again. */
  private static boolean isValid(SnapshotSchedule schedule) {
    try {
      return schedule.every().compareTo(SnapshotSchedule.MIN_INTERVAL) >= 0
          && schedule.every().toDays() < Integer.MAX_VALUE
          && RetentionPolicy.parse(schedule.keep().toString()).maxKept()
              < SnapshotInfo.MAX_PER_VOLUME;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private void create(SnapshotRequest.Create request) {
    Optional<Result<SnapshotInfo>> known =
        catalog.get().entries().stream()
            .filter(e -> e.token() == request.token())
            .findAny()
            .map(e -> Result.ok(e.info()))
            .or(() -> Optional.ofNullable(failures.get(request.token())));
    Optional<Creation> running =
        creations.stream().filter(c -> c.token() == request.token()).findAny();
    if (known.isPresent()) {
      request.replyTo().tell(known.get().map(Optional::of));
    } else if (running.isPresent()) {
      await(running.get(), request);
    } else if (!request.name().isEmpty() && !SnapshotInfo.isValidName(request.name())) {
      request.refuse(
          Errno.EINVAL, "a snapshot's name must be a valid file name without control characters");
    } else if (creations.size() >= MAX_QUEUED) {
      request.refuse(Errno.EBUSY, "too many snapshots are waiting to be taken; try again later");
    } else {
      Creation creation =
          new Creation(request.name(), request.origin(), request.token(), new ArrayList<>());
      await(creation, request);
      enqueue(creation);
    }
  }

  private void await(Creation creation, SnapshotRequest.Create request) {
    Consumer<Result<SnapshotInfo>> reply =
        result -> request.replyTo().tell(result.map(Optional::of));
    creation.waiting().add(reply);
    services.schedule(
        REPLY_WAIT,
        () -> {
          if (creations.contains(creation) && creation.waiting().remove(reply)) {
            request.replyTo().tell(Result.ok(Optional.empty()));
          }
        });
  }

  // ---- taking snapshots, one at a time

  private void enqueue(Creation creation) {
    creations.add(creation);
    if (creations.size() == 1) {
      take(0);
    }
  }

  private void take(int tries) {
    Creation creation = creations.getFirst();
    SnapshotCatalog now = catalog.get();
    if (now.hasName(creation.name())) {
      finish(
          Result.failed(
              Errno.EEXIST, "a snapshot with this name exists; choose another name, or remove it"));
    } else if (now.entries().size() >= SnapshotInfo.MAX_PER_VOLUME) {
      finish(
          Result.failed(
              Errno.ENOSPC,
              "the volume has " + SnapshotInfo.MAX_PER_VOLUME + " snapshots; remove some"));
    } else if (services.millis() < readyMillis) {
      services.schedule(Duration.ofMillis(readyMillis - services.millis()), () -> take(tries));
    } else if (now.pending() != 0) {
      catalog.update(
          c -> c.without(c.pending()),
          result -> {
            if (result instanceof Result.Failed<Done> f) {
              finish(f.as());
            } else {
              take(tries);
            }
          });
    } else {
      SnapshotAttempt next =
          new SnapshotAttempt(
              services, catalog, clients, tries, result -> ended(creation, tries, result));
      attempt = Optional.of(next);
      next.begin();
    }
  }

  private void ended(Creation creation, int tries, Result<SnapshotAttempt.Taken> result) {
    switch (result) {
      case Result.Ok<SnapshotAttempt.Taken>(SnapshotAttempt.Taken taken) -> {
        SnapshotInfo info =
            new SnapshotInfo(
                taken.number(),
                creation.name().isEmpty() ? nameAfter(taken.moment()) : creation.name(),
                FileTime.of(taken.moment()),
                creation.origin(),
                taken.leftOut());
        catalog.update(
            c -> c.withCreated(new SnapshotCatalog.Entry(info, creation.token()), taken.informed()),
            committed -> {
              attempt = Optional.empty();
              finish(committed.map(done -> info));
            });
      }
      case Result.Failed<SnapshotAttempt.Taken> f -> {
        attempt = Optional.empty();
        advance();
        if (f.errno() == Errno.EAGAIN && tries + 1 < SnapshotAttempt.HOLD_MILLIS.size()) {
          LOG.info("volume={} event=snapshot-retried cause=\"{}\"", volume, f.detail());
          services.schedule(RETRY_DELAY.multipliedBy(1L << (2 * tries)), () -> take(tries + 1));
        } else {
          finish(f.as());
        }
      }
    }
  }

  private String nameAfter(Instant moment) {
    String name = TIME_NAME.format(moment);
    for (int n = 2; catalog.get().hasName(name); n++) {
      name = TIME_NAME.format(moment) + "." + n;
    }
    return name;
  }

  private void finish(Result<SnapshotInfo> outcome) {
    Creation creation = creations.removeFirst();
    // Clients would retry EAGAIN silently.
    Result<SnapshotInfo> result =
        outcome instanceof Result.Failed<SnapshotInfo> f && f.errno() == Errno.EAGAIN
            ? Result.failed(Errno.EBUSY, f.detail())
            : outcome;
    if (result instanceof Result.Failed<SnapshotInfo> f) {
      LOG.warn("volume={} event=snapshot-failed cause=\"{}\"", volume, f.detail());
      failures.put(creation.token(), result);
      if (failures.size() > MAX_REMEMBERED_FAILURES) {
        failures.pollFirstEntry();
      }
    } else {
      LOG.info(
          "volume={} snapshot={} left-out={} event=snapshot-taken",
          volume,
          result.orThrow().number(),
          result.orThrow().leftOut().size());
    }
    creation.waiting().forEach(answer -> answer.accept(result));
    if (!creations.isEmpty()) {
      take(0);
    }
  }
}
