package io.troupe.mrc.snapshot;

import static io.troupe.actors.snapshot.QuiesceStep.Action.FLUSH;
import static io.troupe.actors.snapshot.QuiesceStep.Action.HOLD;
import static io.troupe.actors.snapshot.QuiesceStep.Action.RUN;
import static io.troupe.mrc.snapshot.InMemoryCoordinatorServices.OTHER_STORE;
import static io.troupe.mrc.snapshot.InMemoryCoordinatorServices.STORE;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.mrc.volume.SimActorRefs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the creation, removal and scheduling of snapshots. */
class SnapshotCoordinatorTest {
  private static final OsdId NEW_STORE = new OsdId(new UUID(0, 3));
  private final InMemoryCoordinatorServices services = new InMemoryCoordinatorServices();
  private long tokens;

  private Result<SnapshotInfo> create(String name) {
    return create(name, ++tokens);
  }

  private Result<SnapshotInfo> create(String name, long token) {
    Result<Optional<SnapshotInfo>> reply;
    do {
      reply =
          services.ask(r -> new SnapshotRequest.Create(name, SnapshotInfo.Origin.MANUAL, token, r));
    } while (reply.equals(Result.ok(Optional.empty())));
    return reply.map(Optional::orElseThrow);
  }

  private void startCreating(String name, long token) {
    services.send(
        new SnapshotRequest.Create(
            name, SnapshotInfo.Origin.MANUAL, token, SimActorRefs.to(reply -> {})));
  }

  private Result<Done> remove(int number) {
    return services.ask(r -> new SnapshotRequest.Remove(number, r));
  }

  private Result<Done> schedule(Duration every, String keep) {
    return schedule(every, keep, 0);
  }

  private Result<Done> schedule(Duration every, String keep, int delaySeconds) {
    return services.ask(
        r ->
            new SnapshotRequest.SetSchedule(
                Optional.of(new SnapshotSchedule(every, RetentionPolicy.parse(keep))),
                r,
                delaySeconds));
  }

  private SnapshotList list() {
    return services.<SnapshotList>ask(SnapshotRequest.ListAll::new).orThrow();
  }

  private void runSeconds(int seconds) {
    services.events.runFor(Duration.ofSeconds(seconds));
  }

  private PollingClientStub client(long id, String label) {
    PollingClientStub client = new PollingClientStub(services, id, label);
    client.poll();
    runSeconds(1);
    return client;
  }

  private static Result.Failed<?> assertFails(Result<?> result, Errno errno) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
    return (Result.Failed<?>) result;
  }

  private void assertAllHaveOnly(Integer... numbers) {
    runSeconds(5);
    assertThat(list().removing()).isZero();
    assertThat(list().snapshots()).extracting(SnapshotInfo::number).containsExactly(numbers);
    assertThat(services.partitions.values())
        .hasSize(InMemoryCoordinatorServices.PARTITIONS)
        .allMatch(p -> p.set().live().equals(List.of(numbers)) && p.informed().areAll());
    assertThat(services.stores.values()).allMatch(set -> set.live().equals(List.of(numbers)));
  }

  // ---- requests

  @Test
  void clientsHoldWhilePartitionsAndStoresInstall() {
    PollingClientStub client = client(1, "a");
    List<QuiesceStep.Action> atInstall = new ArrayList<>();
    services.admits =
        r ->
            !(r instanceof StoreSnapshotRequest.Install || r instanceof SnapshotRequest.Install)
                || atInstall.add(client.steps.getLast().action());

    assertThat(create("first").orThrow().leftOut()).isEmpty();

    assertThat(client.actions()).containsExactly(RUN, FLUSH, HOLD, RUN);
    assertThat(atInstall).startsWith(HOLD, HOLD, HOLD, HOLD);
    assertAllHaveOnly(1);
  }

  @Test
  void namesAreValidAndUnique() {
    assertThat(create("").orThrow().name()).isEqualTo("1970-01-12_13-46-40");
    assertThat(create("").orThrow().name()).isEqualTo("1970-01-12_13-46-40.2");
    assertFails(create("1970-01-12_13-46-40"), Errno.EEXIST);
    for (String name : List.of(".", "..", "a/b", "a\nb", "x".repeat(256), "\ud800")) {
      assertFails(create(name), Errno.EINVAL);
    }
  }

  @Test
  void aRepeatedTokenGetsTheSameSnapshotEvenAfterARestart() {
    startCreating("a", 9);
    SnapshotInfo first = create("a", 9).orThrow();
    services.restart();

    assertThat(create("a", 9).orThrow()).isEqualTo(first);
    assertAllHaveOnly(1);
  }

  @Test
  void limitsTheWaitingRequests() {
    services.restart();
    LongStream.range(100, 116).forEach(token -> startCreating("", token));

    assertFails(create(""), Errno.EBUSY);
    runSeconds(5);
    assertThat(list().snapshots()).hasSize(16);
  }

  @Test
  void aFullVolumeReusesOnlyFreeSlotsAndCanBeListed() {
    SnapshotCatalog full = SnapshotCatalog.EMPTY;
    List<String> leftOut = Collections.nCopies(16, "x".repeat(200));
    for (int i = 1; i <= SnapshotInfo.MAX_PER_VOLUME; i++) {
      full =
          full.withPending()
              .withCreated(
                  new SnapshotCatalog.Entry(
                      new SnapshotInfo(
                          i, "s" + i, FileTime.EPOCH, SnapshotInfo.Origin.MANUAL, leftOut),
                      -i),
                  InformedStores.ALL);
    }
    services.commit(full.changesSince(SnapshotCatalog.EMPTY), done -> {});
    services.restart();

    assertFails(create(""), Errno.ENOSPC);
    assertThat(list().snapshots().getLast().leftOut()).isEqualTo(leftOut);
    assertThat(list().snapshots()).noneMatch(s -> s.leftOut().isEmpty());
    assertThat(
            list().snapshots().stream()
                .flatMap(s -> s.leftOut().stream())
                .mapToInt(String::length)
                .sum())
        .isLessThan(256 << 10);
    for (int i = 0; i < 30; i++) {
      remove(500 + i).orThrow();
      create("").orThrow();
    }
    assertThat(list().snapshots())
        .hasSize(SnapshotInfo.MAX_PER_VOLUME)
        .extracting(s -> SnapshotInfo.slotOf(s.number()))
        .doesNotHaveDuplicates();
  }

  // ---- clients

  @Test
  void aSilentClientIsNamedForAnHour() {
    client(1, "lap\ntop").isSilent = true;

    assertThat(create("").orThrow().leftOut()).containsExactly("lap?top (does not respond)");
    runSeconds(1_800);
    assertThat(create("").orThrow().leftOut()).containsExactly("lap?top (does not respond)");
    runSeconds(1_800);
    assertThat(create("").orThrow().leftOut()).isEmpty();
  }

  @Test
  void aNewCoordinatorNamesOnlyTheSilentClientsOfItsPredecessor() {
    client(1, "gone").isSilent = true;
    client(2, "live");
    services.<Done>ask(r -> new SnapshotRequest.Leave(1, r, "")).orThrow();
    client(3, "büro").isSilent = true;

    services.restart();

    assertThat(create("").orThrow().leftOut()).containsExactly("büro (does not respond)");
  }

  @Test
  void restartsDoNotExtendTheHourOfASilentClient() {
    client(1, "crashed").isSilent = true;
    PollingClientStub returning = client(2, "returned");
    returning.isSilent = true;
    runSeconds(1_800);
    returning.isSilent = false;
    returning.poll();
    runSeconds(1);
    returning.isSilent = true;

    services.restart();
    runSeconds(1_800);

    assertThat(create("").orThrow().leftOut()).containsExactly("returned (does not respond)");
    runSeconds(1_801);
    assertThat(services.records.headMap(0)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRegistrationIsStoredAfterAFullDiskOrAnUpgrade(boolean isDiskFull) {
    services.isDiskFull = isDiskFull;
    services.hasOlderNode = !isDiskFull;
    PollingClientStub client = client(1, "a");
    assertThat(client.actions()).containsExactly(RUN);
    assertThat(services.records).isEmpty();

    services.isDiskFull = false;
    services.hasOlderNode = false;
    runSeconds(1);
    client.isSilent = true;
    services.restart();

    assertThat(create("").orThrow().leftOut()).containsExactly("a (does not respond)");
  }

  @Test
  void aClientThatHasLeftIsNotAwaited() {
    client(1, "a").isSilent = true;
    services.<Done>ask(r -> new SnapshotRequest.Leave(1, r, "")).orThrow();

    assertFails(
        services.<QuiesceStep>ask(
            r -> new SnapshotRequest.Poll(1, "delayed", 99, 0, Optional.empty(), true, r, "")),
        Errno.EAGAIN);
    assertThat(create("").orThrow().leftOut()).isEmpty();
  }

  private void pollOnce(long id, String keyName, long number) {
    services.send(
        new SnapshotRequest.Poll(
            id,
            keyName,
            number,
            0,
            Optional.empty(),
            false,
            SimActorRefs.to(reply -> {}),
            keyName));
  }

  @Test
  void aClientWithAnotherKeyCannotOutdateOrEndTheRegistrationOfTheSameId() {
    PollingClientStub client = client(1, "a");
    pollOnce(1, "other", Long.MAX_VALUE);
    services.<Done>ask(r -> new SnapshotRequest.Leave(1, r, "other")).orThrow();

    assertThat(create("").orThrow().leftOut()).isEmpty();
    assertThat(client.actions()).containsExactly(RUN, FLUSH, HOLD, RUN);
  }

  @Test
  void oneKeyCannotFillTheTableOfClients() {
    LongStream.rangeClosed(1, QuiesceTable.MAX_CLIENTS_PER_KEY)
        .forEach(id -> pollOnce(id, "full", 1));
    Function<String, Result<QuiesceStep>> register =
        key ->
            services.ask(
                r -> new SnapshotRequest.Poll(-1, key, 1, 0, Optional.empty(), false, r, key));

    assertFails(register.apply("full"), Errno.EAGAIN);
    assertThat(register.apply("other")).isInstanceOf(Result.Ok.class);
    runSeconds(11);
    assertThat(register.apply("full")).isInstanceOf(Result.Ok.class);
  }

  @Test
  void aClientThatCannotFlushIsLeftOutAtTheThirdAttempt() {
    PollingClientStub client = client(1, "a");
    client.outcome = step -> Optional.of(Result.failed(Errno.EIO, "OSD down"));

    assertThat(create("").orThrow().leftOut()).containsExactly("a (cannot flush: OSD down)");
    assertThat(client.actions()).filteredOn(FLUSH::equals).hasSize(3);
  }

  @Test
  void aSlowFlushGetsALongerHold() {
    PollingClientStub client = client(1, "a");
    client.outcome =
        step ->
            Optional.of(Result.ok(Done.DONE))
                .filter(o -> step.action() != HOLD || step.holdMillis() > 900);

    assertThat(create("").orThrow().leftOut()).isEmpty();
    assertAllHaveOnly(2);
  }

  @Test
  void onlyTheLastAttemptLeavesOutAClientThatResumesEarly() {
    client(1, "a").outcome =
        step ->
            Optional.of(
                step.action() == RUN ? Result.failed(Errno.ETIMEDOUT) : Result.ok(Done.DONE));

    assertThat(create("").orThrow().leftOut()).containsExactly("a (has resumed too early)");

    assertAllHaveOnly(SnapshotAttempt.HOLD_MILLIS.size());
  }

  @Test
  void onlyTheLastAttemptLeavesOutAClientThatNeverConfirms() {
    client(1, "a").outcome =
        step -> step.action() == RUN ? Optional.empty() : Optional.of(Result.ok(Done.DONE));

    assertThat(create("").orThrow().leftOut()).containsExactly("a (has not confirmed its pause)");

    assertAllHaveOnly(SnapshotAttempt.HOLD_MILLIS.size());
  }

  @Test
  void theLastAttemptDoesNotWaitForTheConfirmationOfAClientThatHasLeft() {
    client(1, "a").outcome =
        step -> step.action() == RUN ? Optional.empty() : Optional.of(Result.ok(Done.DONE));
    int last = SnapshotAttempt.HOLD_MILLIS.size();
    List<Long> thawMillis = new ArrayList<>();
    services.admits =
        request -> {
          if (request instanceof SnapshotRequest.Thaw thaw && thaw.attempt() == last) {
            thawMillis.add(services.millis());
            services.send(new SnapshotRequest.Leave(1, SimActorRefs.to(reply -> {}), ""));
          }
          return true;
        };

    assertThat(create("").orThrow().leftOut()).containsExactly("a (has not confirmed its pause)");
    assertThat(services.millis() - thawMillis.getFirst())
        .isLessThan(SnapshotAttempt.HOLD_MILLIS.getLast() / 2);
  }

  @Test
  void aWriterThatAppearsDuringTheFreezeCausesAnotherAttempt() {
    PollingClientStub late = new PollingClientStub(services, 1, "late");
    services.admits =
        request -> {
          if (request instanceof SnapshotRequest.Freeze f && f.attempt() == 1) {
            late.poll();
          }
          return true;
        };

    assertThat(create("").orThrow().leftOut()).isEmpty();
    assertAllHaveOnly(2);
  }

  @Test
  void namesUnknownMountsAndUnsettledFiles() {
    services.frozen = new SnapshotRequest.Frozen(Set.of(0xabL), List.of(5L), Set.of());

    SnapshotInfo taken = create("").orThrow();

    assertThat(taken.leftOut())
        .contains("mount ab (unreachable, or of an older release)", "inode 5 (waits for an OSD)");
    assertAllHaveOnly(3);
  }

  // ---- restarts and failures

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void aRestartAtAnyMomentLeavesExactlyOneSnapshot(int millis) {
    PollingClientStub client = client(1, "a");
    startCreating("a", 9);
    services.events.runFor(Duration.ofMillis(millis));

    services.restart();
    runSeconds(2);

    assertThat(client.actions()).endsWith(RUN);
    assertThat(services.catalog().pending()).isZero();
    SnapshotInfo taken = create("a", 9).orThrow();
    assertThat(taken.leftOut()).isEmpty();
    assertAllHaveOnly(taken.number());
  }

  @Test
  void aRestartedCoordinatorWaitsForItsPredecessorsClients() {
    PollingClientStub client = client(1, "a");
    services.restart();

    create("").orThrow();

    assertThat(client.actions()).endsWith(FLUSH, HOLD, RUN);
  }

  @Test
  void anUnreachablePartitionFailsTheRequestAndReleasesTheClients() {
    PollingClientStub client = client(1, "a");
    services.admits = request -> !(request instanceof SnapshotRequest.Install);

    assertThat(assertFails(create(""), Errno.EBUSY).detail()).contains("partition");
    services.admits = request -> true;

    assertAllHaveOnly();
    assertThat(client.actions()).endsWith(RUN);
  }

  @Test
  void aFullDiskChangesNothing() {
    PollingClientStub client = client(1, "a");
    create("a").orThrow();
    services.isDiskFull = true;

    assertFails(create("b"), Errno.ENOSPC);
    assertFails(remove(1), Errno.ENOSPC);

    assertAllHaveOnly(1);
    assertThat(client.actions()).endsWith(RUN);
  }

  @Test
  void aSnapshotThatCannotBeRecordedIsRemoved() {
    services.admits =
        request -> {
          services.isDiskFull |= request instanceof SnapshotRequest.Thaw;
          return true;
        };

    assertFails(create("a"), Errno.ENOSPC);
    services.isDiskFull = false;

    assertAllHaveOnly();
  }

  // ---- stores

  @Test
  void anOfflineStoreIsUninformedUntilItReturns() {
    PollingClientStub client = client(1, "a");
    services.offline.add(OTHER_STORE);

    create("").orThrow();
    services.restart();
    services.stores.put(NEW_STORE, SnapshotSet.NONE);
    runSeconds(3);

    InformedStores informed = new InformedStores(false, Set.of(STORE, NEW_STORE));
    assertThat(client.steps.getLast().informed()).isEqualTo(informed);
    assertThat(services.partitions.values()).allMatch(p -> p.informed().equals(informed));
    services.offline.clear();
    assertAllHaveOnly(1);
    assertThat(client.steps.getLast().informed()).isEqualTo(InformedStores.ALL);
  }

  @Test
  void aStoreThatHangsDelaysOnlyTheWritesToIt() {
    PollingClientStub client = client(1, "a");
    services.admits = request -> !(request instanceof StoreSnapshotRequest);

    assertThat(create("").orThrow().number()).isOne();

    assertThat(client.steps.getLast().informed().contains(STORE)).isFalse();
    services.admits = request -> true;
    assertAllHaveOnly(1);
  }

  @Test
  void aSnapshotWaitsForTheStoresThatASilentClientCouldOverwrite() {
    client(1, "a").isSilent = true;
    runSeconds(5);
    services.admits = request -> !(request instanceof StoreSnapshotRequest);
    startCreating("s", 9);
    runSeconds(5);
    assertThat(list().snapshots()).isEmpty();

    services.admits = request -> true;

    assertThat(create("s", 9).orThrow().leftOut()).containsExactly("a (does not respond)");
    assertThat(services.stores.values()).allMatch(set -> set.live().equals(List.of(1)));
    assertAllHaveOnly(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSnapshotNamesAStoreThatASilentClientCanStillOverwrite(boolean isOffline) {
    client(1, "a").isSilent = true;
    if (isOffline) {
      services.offline.add(OTHER_STORE);
    } else {
      services.admits = request -> !(request instanceof StoreSnapshotRequest);
    }

    assertThat(create("").orThrow().leftOut())
        .satisfiesExactly(
            client -> assertThat(client).isEqualTo("a (does not respond)"),
            store ->
                assertThat(store)
                    .startsWith("OSD ")
                    .endsWith(
                        (isOffline ? OTHER_STORE : " and 1 more")
                            + " (may include later changes of left-out clients)"));
  }

  /** Returns a client that registers during the first freeze, and has changed nothing before. */
  private PollingClientStub clientThatAppearsDuringTheFreeze(long id, String label) {
    PollingClientStub late = new PollingClientStub(services, id, label);
    late.hasChanged = false;
    services.admits =
        request -> {
          if (request instanceof SnapshotRequest.Freeze f && f.attempt() == 1) {
            late.poll();
          }
          return true;
        };
    return late;
  }

  @Test
  void aNewClientThatIsCutOffBeforeItHearsOfAnUninformedStoreIsNamed() {
    services.offline.add(OTHER_STORE);
    PollingClientStub late = clientThatAppearsDuringTheFreeze(1, "late");
    late.outcome =
        step -> {
          late.isSilent = true;
          return Optional.empty();
        };

    assertThat(create("").orThrow().leftOut())
        .containsExactly(
            "late (does not respond)",
            "OSD " + OTHER_STORE + " (may include later changes of left-out clients)");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void aHealthyNewClientCausesNoOtherAttemptWhileAStoreIsOffline(int millis) {
    services.offline.add(OTHER_STORE);
    list();
    runSeconds(5);
    PollingClientStub late = new PollingClientStub(services, 1, "late");
    late.hasChanged = false;
    late.outcome =
        step ->
            Optional.of(
                step.action() == RUN && !late.actions().contains(HOLD)
                    ? Result.failed(Errno.ETIMEDOUT)
                    : Result.ok(Done.DONE));
    services.events.after(Duration.ofMillis(millis), late::poll);

    SnapshotInfo taken = create("").orThrow();
    runSeconds(1);

    assertThat(taken.number()).isOne();
    assertThat(taken.leftOut()).isEmpty();
    assertThat(late.steps.getLast().informed().stores()).containsExactly(STORE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnknownMountExposesAnUninformedStoreUnlessItPolls(boolean polls) {
    services.offline.add(OTHER_STORE);
    services.frozen = new SnapshotRequest.Frozen(Set.of(0xabL), List.of(), Set.of());
    if (polls) {
      clientThatAppearsDuringTheFreeze(0xab, "late");
    }

    assertThat(create("").orThrow().leftOut())
        .filteredOn(label -> label.startsWith("OSD "))
        .hasSize(polls ? 0 : 1);
  }

  @Test
  void aLeftOutClientThatStillPollsExposesNoStore() {
    services.offline.add(OTHER_STORE);
    client(1, "a").outcome = step -> Optional.of(Result.failed(Errno.EIO, "OSD down"));

    assertThat(create("").orThrow().leftOut()).containsExactly("a (cannot flush: OSD down)");
  }

  @Test
  void clientsWriteToALateStoreWhileTheSnapshotWaitsForAnother() {
    PollingClientStub live = client(1, "live");
    client(2, "silent").isSilent = true;
    runSeconds(5);
    services.admits = request -> !(request instanceof StoreSnapshotRequest);
    startCreating("s", 9);
    runSeconds(2);
    assertThat(live.steps.getLast().informed().stores()).isEmpty();

    AtomicInteger installs = new AtomicInteger();
    services.admits =
        request -> !(request instanceof StoreSnapshotRequest) || installs.incrementAndGet() == 1;
    runSeconds(2);

    assertThat(list().snapshots()).isEmpty();
    assertThat(live.steps.getLast().informed().stores()).hasSize(1);
  }

  @Test
  void aStoreThatOnlyAnotherPartitionKnowsDoesNotCountAsInformed() {
    services.frozen = new SnapshotRequest.Frozen(Set.of(), List.of(), Set.of(NEW_STORE));
    services.events.after(
        Duration.ofSeconds(1), () -> services.stores.put(NEW_STORE, SnapshotSet.NONE));

    int number = create("").orThrow().number();

    assertThat(services.stores)
        .hasEntrySatisfying(NEW_STORE, set -> assertThat(set.live()).contains(number));
  }

  @Test
  void anIdleVolumeRefreshesItsStoresButLetsItsPartitionsPassivate() {
    create("").orThrow();
    runSeconds(5);
    List<Object> sent = new ArrayList<>();
    services.admits = sent::add;

    runSeconds(300);

    assertThat(sent).isNotEmpty().hasOnlyElementsOfType(StoreSnapshotRequest.Install.class);
  }

  @Test
  void aNewStoreLearnsTheExistingSnapshots() {
    create("").orThrow();
    runSeconds(1);

    services.stores.put(NEW_STORE, SnapshotSet.NONE);

    assertAllHaveOnly(1);
  }

  @Test
  void aRemovalWaitsForAnOfflineStoreAcrossARestart() {
    create("a").orThrow();
    create("b").orThrow();
    services.offline.add(OTHER_STORE);

    remove(1).orThrow();
    remove(1).orThrow();
    services.restart();
    runSeconds(60);

    assertThat(list().removing()).isOne();
    assertThat(services.trimmed).containsOnlyKeys(0, 1, STORE);
    services.offline.clear();
    assertAllHaveOnly(2);
    assertThat(services.trimmed).containsEntry(OTHER_STORE, Set.of(1));
  }

  @Test
  void aTrimIsRepeatedWhenTheNextSnapshotIsRemovedToo() {
    create("a").orThrow();
    create("b").orThrow();
    services.offline.add(OTHER_STORE);
    remove(1).orThrow();
    runSeconds(1);
    services.trimmed.clear();

    remove(2).orThrow();
    services.stores.remove(OTHER_STORE);

    assertAllHaveOnly();
    assertThat(services.trimmed).containsEntry(STORE, Set.of(1));
  }

  // ---- the schedule

  @Test
  void aScheduleKeepsItsNewestSnapshotsAndSparesOthers() {
    create("manual").orThrow();

    schedule(Duration.ofMinutes(1), "3").orThrow();
    runSeconds(150);
    services.restart();
    runSeconds(150);

    assertAllHaveOnly(1, 5, 6, 7);
    services.<Done>ask(r -> new SnapshotRequest.SetSchedule(Optional.empty(), r, 0)).orThrow();
    runSeconds(300);
    assertAllHaveOnly(1, 5, 6, 7);
  }

  /** Leaves the snapshots 1 to 3, and a schedule that takes no more within the test. */
  private void takeThreeScheduledSnapshots() {
    schedule(Duration.ofMinutes(1), "60min").orThrow();
    for (int seconds = 0; seconds < 300 && list().snapshots().size() < 3; seconds++) {
      runSeconds(1);
    }
    schedule(Duration.ofDays(36_500), "60min").orThrow();
  }

  @Test
  void aChangedRetentionRemovesSnapshotsOnlyAfterItsDelay() {
    takeThreeScheduledSnapshots();

    schedule(Duration.ofDays(36_500), "60m", 100).orThrow();
    runSeconds(40);
    services.restart();
    schedule(Duration.ofDays(36_500), "60m", 100).orThrow();
    runSeconds(40);

    assertAllHaveOnly(1, 2, 3);
    assertThat(list().removalDelayedUntil()).isPresent();
    runSeconds(20);
    assertAllHaveOnly(3);
    assertThat(list().removalDelayedUntil()).isEmpty();
  }

  @Test
  void aMistakenRetentionCanBeUndoneOrForced() {
    takeThreeScheduledSnapshots();

    schedule(Duration.ofDays(36_500), "60m", 100).orThrow();
    schedule(Duration.ofDays(36_500), "60min", 100).orThrow();
    assertThat(list().removalDelayedUntil()).isEmpty();
    runSeconds(200);
    assertAllHaveOnly(1, 2, 3);

    schedule(Duration.ofDays(36_500), "60m", 100).orThrow();
    schedule(Duration.ofDays(36_500), "60m", 0).orThrow();
    assertAllHaveOnly(3);
  }

  @Test
  void theDirectoryNameAndTheZoneSurviveARestart() {
    services.<Done>ask(r -> new SnapshotRequest.SetDirectoryName(".snap", r)).orThrow();
    assertFails(
        services.<Done>ask(r -> new SnapshotRequest.SetDirectoryName("../x", r)), Errno.EINVAL);
    services.restart();
    schedule(Duration.ofDays(1), "7d@Europe/Berlin").orThrow();

    services.restart();

    assertThat(services.<String>ask(SnapshotRequest.GetDirectoryName::new).orThrow())
        .isEqualTo(".snap");
    assertThat(list().schedule().orElseThrow().keep()).hasToString("7d@Europe/Berlin");
  }

  @Test
  void aScheduleReportsItsFailureUntilItSucceeds() {
    schedule(Duration.ofHours(1), "24h").orThrow();
    services.isDiskFull = true;
    runSeconds(5);
    assertThat(list().scheduleFailure()).contains("the disk is full");

    services.isDiskFull = false;
    runSeconds(60);

    assertThat(list().scheduleFailure()).isEmpty();
    assertAllHaveOnly(1);
  }

  @Test
  void refusesSchedulesThatCannotWork() {
    assertFails(schedule(Duration.ofMillis(999), "1"), Errno.EINVAL);
    assertFails(schedule(Duration.ofHours(1), "500h,500d"), Errno.EINVAL);
  }

  @Test
  void theCatalogSurvivesARoundTrip() {
    SnapshotInfo info =
        new SnapshotInfo(
            2, "größer", new FileTime(5, 6), SnapshotInfo.Origin.BACKUP, List.of("a", "b"));
    SnapshotCatalog catalog =
        SnapshotCatalog.EMPTY
            .withPending()
            .without(1)
            .withPending()
            .withCreated(
                new SnapshotCatalog.Entry(info, -3),
                new InformedStores(false, Set.of(STORE, OTHER_STORE)))
            .withSchedule(
                Optional.of(
                    new SnapshotSchedule(Duration.ofHours(1), RetentionPolicy.parse("5,24h,7d"))),
                Optional.empty())
            .withPending();

    services.commit(catalog.changesSince(SnapshotCatalog.EMPTY), done -> {});
    assertThat(services.catalog()).isEqualTo(catalog);
    services.commit(catalog.without(2).changesSince(catalog), done -> {});
    assertThat(services.catalog()).isEqualTo(catalog.without(2));
  }
}
