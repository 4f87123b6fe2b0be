package io.troupe.osd.coding;

import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.osd.coding.JobFailures.Task;
import io.troupe.osd.store.BlockAllocationTracker;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ReferencedBlockIndex;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The background work of a coded set's master, one job at a time. In order of priority it rebuilds
 * lost shards and moves those of draining OSDs, codes sealed segments and stripes with much dead
 * space, spreads shards over hosts and zones, moves them to emptier disks, and scrubs.
 *
 * <p>A job writes new files, syncs them, and then commits one record, so a crash at any point
 * leaves either the old state or the new one. The coder has no thread or clock: one thread calls
 * {@link #step}, and any may call {@link #status} and {@link #codeBelow}.
 */
public final class ErasureCoder {
  private static final Logger LOG = LoggerFactory.getLogger(ErasureCoder.class);
  private static final Duration IDLE = Duration.ofMillis(250);

  /** A search for work visits every stripe, and an OSD runs the coders of dozens of sets. */
  private static final Duration REST_PER_STRIPE = Duration.ofMillis(5);

  /** Writers may be waiting for the next search. */
  private static final Duration URGENT_REST_PER_STRIPE = Duration.ofNanos(100_000);

  private static final long MAX_REST_MILLIS = Duration.ofSeconds(10).toMillis();

  /** An OSD that has failed a write is avoided for this long. */
  private static final long AVOID_MILLIS = Duration.ofMinutes(1).toMillis();

  /** A scan is interrupted this often, to start repairs and to publish the status. */
  private static final long SCAN_SLICE_MILLIS = 1000;

  /** Space is short below so many times the waiting copies, since other sets have theirs too. */
  private static final int SHORT_SPACE_FACTOR = 4;

  /**
   * The time until the members have deleted the copies of a coded segment, and reported their
   * space.
   */
  private static final long FREEING_MILLIS = Duration.ofSeconds(5).toMillis();

  /**
   * The coder's configuration.
   *
   * @param delay the age at which data is coded
   * @param scrubInterval zero disables the scrub
   */
  public record Settings(
      ErasureCode code, Duration delay, long segmentBytes, Duration scrubInterval) {}

  /**
   * What a step has done.
   *
   * @param bytes the file data that it has coded or rebuilt, by which the caller throttles
   * @param pause the least time until the next step
   */
  public record Step(long bytes, Duration pause) {
    private static final Step CONTINUE = new Step(0, Duration.ZERO);
  }

  /**
   * A search that has found no work.
   *
   * @param requestedBelow see {@link CodingSchedule#requestedBelow}
   */
  private record IdleSearch(long atMillis, int requestedBelow) {}

  private final Settings settings;
  private final CodedDisk disk;
  private final StripeReader reader;
  private final BlockAllocationTracker allocations;
  private final StripeCatalog catalog;
  private final CodingSchedule schedule;
  private final CodingBacklog backlog;
  private final StripeScrubber scrubber;
  private final RowBuffers buffers;
  private final ShardSpace space;
  private final ShardBalancer balancer;

  private final JobFailures failures = new JobFailures();

  /** The states of the OSDs at the previous step. */
  private Map<NodeId, ShardHost.State> states = Map.of();

  private final Map<NodeId, Long> failedAtMillis = new HashMap<>();
  private Optional<StripeJob> job = Optional.empty();
  private Optional<IdleSearch> idle = Optional.empty();
  private boolean isScrubbing;
  private long nowMillis;
  private long sliceStartedAtMillis;
  private boolean beginsSlice;
  private long codedAtMillis = Long.MIN_VALUE / 2;
  private boolean isShortOfSpace;
  private volatile Optional<StripeHealth> stripeHealth = Optional.empty();
  private volatile Optional<CodingStatus> status = Optional.empty();

  /**
   * Creates the coder of a store that was opened on that disk.
   *
   * @param records the set's index
   */
  public ErasureCoder(
      Settings settings,
      CodedDisk disk,
      ObjectIndexRecordStore records,
      BlockAllocationTracker allocations) {
    this.settings = settings;
    this.disk = disk;
    this.reader = disk.reader();
    this.allocations = allocations;
    this.catalog = new StripeCatalog(reader);
    this.schedule = new CodingSchedule(settings.delay(), settings.segmentBytes());
    this.backlog =
        new CodingBacklog(
            new ReferencedBlockIndex(records),
            disk,
            catalog,
            allocations,
            schedule,
            segment -> failures.isPostponed(new Task(segment, false), nowMillis));
    this.scrubber = new StripeScrubber(reader, catalog, settings.scrubInterval());
    this.buffers = new RowBuffers(settings.code());
    this.balancer = new ShardBalancer(reader.client());
    this.space = new ShardSpace(reader.client());
  }

  /**
   * Returns the state before the running job; empty until the first scan has ended or has run for a
   * second. Until it ends, the sizes are estimates. The open segment is current, because callers
   * derive from it which data has been written so far.
   */
  public Optional<CodingStatus> status() {
    return status.map(s -> s.withOpenSegment(CodingSchedule.segmentOf(allocations.end())));
  }

  /** Returns where the stripes were at the time of the {@link #status}. */
  public Optional<StripeHealth> stripeHealth() {
    return stripeHealth;
  }

  /** Whether the next step codes or rebuilds a stripe, for which it needs buffers. */
  public boolean hasJob() {
    return job.isPresent();
  }

  /**
   * Replaces a step while other sets code. Writers keep waiting for the space that the job will
   * free.
   */
  public void postponeJob(long now) {
    if (job.filter(EncodeJob.class::isInstance).isPresent()) {
      codedAtMillis = now;
    }
    publishFreeingSpace(now);
  }

  private void publishFreeingSpace(long now) {
    disk.setFreeingSpace(isShortOfSpace && Math.abs(now - codedAtMillis) < FREEING_MILLIS);
  }

  /** Whether the coder keeps the buffers of a job for the next one. */
  public boolean hasBuffers() {
    return !buffers.isEmpty();
  }

  /** Gives up the buffers, between two jobs or after the last step. */
  public void releaseBuffers() {
    buffers.release();
  }

  /** Whether writers will soon need the space that coding frees, as of the last step. */
  public boolean isShortOfSpace() {
    return isShortOfSpace;
  }

  /**
   * Has the segments below a number coded now, whatever their age. Returns whether that includes
   * segments that were not requested before.
   */
  public boolean codeBelow(int segment) {
    return schedule.request(Math.min(segment, CodingSchedule.segmentOf(allocations.end()) + 1));
  }

  /**
   * Does a few milliseconds of work, but may wait for other OSDs.
   *
   * @param now in milliseconds since 1970
   * @throws IOException if the index cannot be written; a later step continues
   */
  public Step step(long now) throws IOException {
    long elapsedMillis = now - nowMillis;
    nowMillis = now;
    publishFreeingSpace(now);
    if (job.isPresent()) {
      backlog.onInterrupted(elapsedMillis);
      return advance(job.get());
    }
    if (catalog.refresh()) {
      catalog.all().forEach(stripe -> disk.onCoded(stripe.segment()));
    }
    // The rest of a step visits every OSD.
    if (isResting(IDLE.toMillis() * StripeCatalog.extraIntervals(states.size()))) {
      return rest();
    }
    List<ShardHost> hosts = reader.client().hosts();
    retryIfChanged(hosts);
    failedAtMillis.values().removeIf(at -> now - at > AVOID_MILLIS);
    space.expire(now);
    RepairPlanner planner = new RepairPlanner(hosts, reader, space, failedAtMillis::containsKey);
    if (catalog.auditNext(hosts, now) || scrubber.takeShare(now)) {
      return Step.CONTINUE;
    }
    Duration restPerStripe = isShortOfSpace ? URGENT_REST_PER_STRIPE : REST_PER_STRIPE;
    if (isResting(restPerStripe.multipliedBy(catalog.all().size()).toMillis())) {
      return rest();
    }
    int requestedBelow = schedule.requestedBelow();
    idle = Optional.empty();
    boolean canCode = planner.hasOsdsFor(settings.code());
    if (beginsSlice) {
      beginsSlice = false;
      sliceStartedAtMillis = now;
    }
    if (backlog.isScanning() && Math.abs(now - sliceStartedAtMillis) >= SCAN_SLICE_MILLIS) {
      boolean isRepairing = beginRepair(planner);
      publishStatus(planner, canCode);
      if (isRepairing) {
        return Step.CONTINUE;
      }
      // The status of many stripes may itself take as long as a slice.
      beginsSlice = true;
    } else if (!backlog.isScanning()) {
      sliceStartedAtMillis = now;
      isShortOfSpace = measureShortage();
    }
    if (backlog.isScanning() || !backlog.hasScanned()) {
      boolean unused = backlog.scan(canCode, isShortOfSpace, now);
      return Step.CONTINUE;
    }
    boolean isWorking =
        beginRepair(planner)
            || backlog.scan(canCode, isShortOfSpace, now)
            || (canCode && beginEncode(planner))
            || beginSpread(planner)
            || begin(balancer.next(catalog, planner, now));
    publishStatus(planner, canCode);
    if (isWorking) {
      return Step.CONTINUE;
    }
    buffers.release();
    idle = Optional.of(new IdleSearch(now, requestedBelow));
    return scrub();
  }

  private boolean measureShortage() throws IOException {
    return allocations.freeBytes()
        < SHORT_SPACE_FACTOR * (backlog.waitingBytes() + RecoveryReserve.bytes(disk.totalBytes()));
  }

  /** Whether a search has found no work within this time, and no coding was requested since. */
  private boolean isResting(long millis) {
    return idle.filter(
            search ->
                search.requestedBelow() == schedule.requestedBelow()
                    && Math.abs(nowMillis - search.atMillis()) < Math.min(MAX_REST_MILLIS, millis))
        .isPresent();
  }

  private Step rest() throws IOException {
    return isScrubbing ? scrub() : new Step(0, IDLE);
  }

  private Step scrub() throws IOException {
    Optional<Duration> pause = scrubber.step(nowMillis);
    isScrubbing = pause.isPresent();
    return new Step(0, pause.orElse(IDLE));
  }

  // ---- starting jobs

  /** An OSD that has returned, or was decommissioned, may be what a failed job waits for. */
  private void retryIfChanged(List<ShardHost> hosts) {
    Map<NodeId, ShardHost.State> now =
        hosts.stream().collect(Collectors.toMap(ShardHost::osd, ShardHost::state));
    if (!now.equals(states)) {
      states = now;
      idle = Optional.empty();
      failures.removeIf(task -> true);
    }
  }

  private Stream<Stripe> dueStripes() {
    return catalog.all().stream()
        .filter(stripe -> !failures.isPostponed(new Task(stripe.segment(), true), nowMillis));
  }

  /** The stripes with the least redundancy come first. */
  private boolean beginRepair(RepairPlanner planner) throws IOException {
    return begin(
        dueStripes()
            .filter(planner::needsRepair)
            .sorted(Comparator.comparingInt(planner::spareShards))
            .flatMap(stripe -> planner.repair(stripe).stream())
            .findFirst());
  }

  private boolean beginSpread(RepairPlanner planner) throws IOException {
    Set<Set<NodeId>> examined = new HashSet<>();
    return begin(
        dueStripes()
            .filter(
                stripe ->
                    examined.add(
                        stripe.shards().stream()
                            .map(Stripe.Shard::osd)
                            .collect(Collectors.toSet())))
            .flatMap(stripe -> planner.spread(stripe).stream())
            .findFirst());
  }

  private boolean begin(Optional<RepairPlanner.Repair> repair) throws IOException {
    if (repair.isPresent()) {
      StripeIndex.Loaded source =
          reader
              .index()
              .load(repair.get().stripe().segment())
              .orElseThrow(() -> new IOException("another master has removed the stripe"));
      job = Optional.of(new RebuildJob(source, reader, writerFor(repair.get().targets()), buffers));
    }
    return repair.isPresent();
  }

  private boolean beginEncode(RepairPlanner planner) throws IOException {
    ErasureCode code = settings.code();
    Optional<CodingBacklog.Placed> next =
        backlog.takeNext(
            (segment, blocks) ->
                planner.place(
                    code,
                    (long) Stripe.shardBlocks(code, blocks) * Stripe.BLOCK,
                    catalog.get(segment),
                    nowMillis + segment));
    if (next.isPresent()) {
      CodingBacklog.Placed placed = next.get();
      job =
          Optional.of(
              new EncodeJob(
                  placed.segment(),
                  code,
                  disk,
                  placed.blocks(),
                  writerFor(placed.targets()),
                  buffers));
    }
    return next.isPresent();
  }

  private ShardWriter writerFor(Map<Integer, NodeId> targets) throws IOException {
    int file = catalog.reserveFiles(targets.size());
    Map<Integer, Stripe.Shard> shards = new TreeMap<>();
    for (Map.Entry<Integer, NodeId> target : targets.entrySet()) {
      shards.put(target.getKey(), new Stripe.Shard(target.getValue(), file++));
    }
    return new ShardWriter(reader.client(), shards, reader.rules());
  }

  // ---- running jobs

  private Step advance(StripeJob running) throws IOException {
    job = Optional.empty();
    running.writer().targets().values().forEach(shard -> space.forget(shard.osd()));
    try {
      long bytes = running.step();
      if (bytes > 0) {
        job = Optional.of(running);
        if (running instanceof EncodeJob) {
          codedAtMillis = nowMillis;
          scrubber.onRowCoded();
        }
        return new Step(bytes, Duration.ZERO);
      }
      running.writer().sync();
    } catch (IOException | RuntimeException e) {
      abandon(running, e);
      return Step.CONTINUE;
    }
    // If the commit fails, it may still have taken effect, so the new files must stay.
    switch (running) {
      case EncodeJob encode -> {
        Stripe stripe = encode.stripe(nowMillis);
        catalog.add(stripe, encode.contents());
        backlog.onCoded(stripe);
        disk.onCoded(stripe.segment());
      }
      case RebuildJob rebuild -> {
        Stripe stripe = rebuild.stripe();
        commitRebuilt(stripe);
        catalog.deleteFiles(
            rebuild.writer().targets().values().stream()
                .filter(file -> !stripe.shards().contains(file))
                .toList());
      }
    }
    failures.removeIf(Task.of(running)::equals);
    return Step.CONTINUE;
  }

  private void commitRebuilt(Stripe stripe) throws IOException {
    boolean wasDamaged = catalog.get(stripe.segment()).filter(Stripe::isDamaged).isPresent();
    catalog.update(stripe);
    if (stripe.isDamaged() && !wasDamaged) {
      LOG.error(
          "objects={} segment={} event=stripe-damaged remedy=\"run troupe check to find the affected files\"",
          disk.name(),
          stripe.segment());
    }
  }

  private void abandon(StripeJob failed, Exception cause) {
    buffers.release();
    catalog.deleteFiles(failed.writer().targets().values());
    if (cause instanceof ShardWriter.TargetException e) {
      failedAtMillis.put(e.osd(), nowMillis);
    }
    boolean isBlocked =
        failures.add(Task.of(failed), String.valueOf(cause.getMessage()), nowMillis);
    LOG.atLevel(isBlocked ? Level.WARN : Level.DEBUG)
        .log(
            "objects={} segment={} event=not-coded cause=\"{}\"",
            disk.name(),
            failed.segment(),
            cause.toString());
  }

  // ---- status

  private void publishStatus(RepairPlanner planner, boolean canCode) {
    reader.faults().retain(catalog.all());
    failures.removeIf(
        task ->
            task.isRebuild()
                ? catalog
                    .get(task.segment())
                    .filter(s -> planner.needsRepair(s) || planner.spread(s).isPresent())
                    .isEmpty()
                : !backlog.isPending(task.segment()));
    StripeTotals totals = new StripeTotals(settings.code(), planner);
    job.ifPresent(running -> running.writer().targets().values().forEach(totals::addUnfinished));
    catalog.all().forEach(stripe -> totals.add(stripe, backlog.liveBytes(stripe)));
    stripeHealth = Optional.of(totals.toHealth(reader.client().slowOsds().persistentlySlow()));
    status =
        Optional.of(
            totals.toStatus(
                backlog, CodingSchedule.segmentOf(allocations.end()), blockedBy(planner, canCode)));
  }

  private Optional<String> blockedBy(RepairPlanner planner, boolean canCode) {
    Optional<String> site =
        catalog.all().stream().flatMap(stripe -> planner.awaitedSite(stripe).stream()).findFirst();
    if (site.isPresent()) {
      return Optional.of(
          "site %s is offline, and its shards are not rebuilt in other sites; start its OSDs, or decommission them"
              .formatted(site.get()));
    }
    if (((!canCode || backlog.isStuck()) && backlog.hasLeftovers())
        || catalog.all().stream()
            .anyMatch(stripe -> planner.needsRepair(stripe) && planner.repair(stripe).isEmpty())) {
      return Optional.of(
          "code %s needs %d OSDs that are online, have free space and are not draining, spread over its hosts, zones and sites; start the offline OSDs, delete files, or add OSDs beside the full ones"
              .formatted(settings.code(), settings.code().shards()));
    }
    if (job.isEmpty()
        && catalog.all().stream()
            .anyMatch(stripe -> planner.isMisplaced(stripe) && planner.spread(stripe).isEmpty())) {
      return Optional.of(
          "stripes of code %s have too many shards in one host, zone or site, and the other OSDs are full or offline; start them, delete files, or add OSDs beside them"
              .formatted(settings.code()));
    }
    return failures.blockingCause();
  }
}
