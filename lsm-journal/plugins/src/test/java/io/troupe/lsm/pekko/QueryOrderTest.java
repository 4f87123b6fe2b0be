package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.pekko.query.LsmReadJournal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentImpl;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs concurrent writers against readers that stop and resume. Every reader must see each event
 * once, and all in the same order.
 */
final class QueryOrderTest {
  private static final int WRITERS = 4;
  private static final int WRITES = 150;
  private static final int IDS = 5;

  private record ObservedEvent(long offset, String persistenceId, long sequenceNr) {}

  private record PlannedEvent(String persistenceId, long sequenceNr, Set<String> tags) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void readersSeeEachEventOnceInOneOrder(long seed, @TempDir Path directory) throws Exception {
    long run = Long.getLong("seed", seed);
    List<List<List<PlannedEvent>>> plans = new ArrayList<>();
    for (int w = 0; w < WRITERS; w++) {
      plans.add(plan(w, new Random(run * 31 + w)));
    }
    Set<PlannedEvent> all = new HashSet<>();
    plans.forEach(plan -> plan.forEach(all::addAll));

    try (PersistenceTestNode node =
            PersistenceTestNode.in(
                directory, "lsm-journal.query { page-size = 7, refresh-interval = 1h }");
        ExecutorService threads = Executors.newCachedThreadPool()) {
      LsmReadJournal journal =
          PersistenceQuery.get(node.system())
              .getReadJournalFor(LsmReadJournal.class, LsmReadJournal.IDENTIFIER);
      Map<String, Future<List<ObservedEvent>>> readers = new HashMap<>();
      for (String tag : List.of("t0", "t1", "t2")) {
        int expected = (int) all.stream().filter(p -> p.tags().contains(tag)).count();
        readers.put(
            tag,
            threads.submit(
                () -> follow(offset -> byTag(journal, tag, offset), expected, run, node)));
      }
      Future<List<ObservedEvent>> slices =
          threads.submit(() -> follow(offset -> bySlices(journal, offset), all.size(), run, node));
      List<Future<?>> writers = new ArrayList<>();
      for (List<List<PlannedEvent>> plan : plans) {
        writers.add(threads.submit(() -> write(node.shared().journalEventStorage(), plan)));
      }
      for (Future<?> writer : writers) {
        writer.get(60, TimeUnit.SECONDS);
      }

      check(slices.get(60, TimeUnit.SECONDS), all);
      for (var reader : readers.entrySet()) {
        Set<PlannedEvent> tagged = new HashSet<>(all);
        tagged.removeIf(p -> !p.tags().contains(reader.getKey()));
        List<ObservedEvent> seen = reader.getValue().get(60, TimeUnit.SECONDS);
        check(seen, tagged);
        assertThat(slices.get()).containsSubsequence(seen);
      }
    }
  }

  private static List<List<PlannedEvent>> plan(int writer, Random random) {
    long[] next = new long[IDS];
    List<List<PlannedEvent>> writes = new ArrayList<>();
    for (int i = 0; i < WRITES; i++) {
      int id = random.nextInt(IDS);
      List<PlannedEvent> write = new ArrayList<>();
      for (int e = random.nextInt(3); e >= 0; e--) {
        Set<String> tags = new HashSet<>();
        for (String tag : List.of("t0", "t1", "t2")) {
          if (random.nextInt(3) == 0) {
            tags.add(tag);
          }
        }
        write.add(new PlannedEvent("order|" + writer + "-" + id, ++next[id], tags));
      }
      writes.add(write);
    }
    return writes;
  }

  /** Executes a plan, pipelining the writes of different entities. */
  private static void write(
      JournalEventStorage journalEventStorage, List<List<PlannedEvent>> plan) {
    List<CompletionStage<?>> inFlight = new ArrayList<>();
    for (List<PlannedEvent> write : plan) {
      PersistentRepr[] reprs =
          write.stream()
              .map(
                  p ->
                      new PersistentImpl(
                          new Tagged("event", p.tags()),
                          p.sequenceNr(),
                          p.persistenceId(),
                          "",
                          false,
                          Actor.noSender(),
                          "writer",
                          0,
                          scala.Option.empty()))
              .toArray(PersistentRepr[]::new);
      AtomicWrite atomic = JournalProbe.atomic(reprs);
      inFlight.add(journalEventStorage.write(List.of(atomic)));
      if (inFlight.size() == 10) {
        inFlight.forEach(StreamProbe::await);
        inFlight.clear();
      }
    }
    inFlight.forEach(StreamProbe::await);
  }

  /** Reads {@code expected} events, cancelling and resuming the stream at random. */
  private static List<ObservedEvent> follow(
      Function<Offset, Source<ObservedEvent, NotUsed>> query,
      int expected,
      long seed,
      PersistenceTestNode node) {
    Random random = new Random(seed);
    List<ObservedEvent> seen = new ArrayList<>();
    while (seen.size() < expected) {
      Offset from = seen.isEmpty() ? Offset.noOffset() : Offset.sequence(seen.getLast().offset());
      StreamProbe<ObservedEvent> stream = StreamProbe.from(query.apply(from), node.system());
      seen.addAll(stream.next(Math.min(expected - seen.size(), 1 + random.nextInt(200))));
      stream.cancel();
    }
    return seen;
  }

  private static Source<ObservedEvent, NotUsed> byTag(
      LsmReadJournal journal, String tag, Offset offset) {
    return journal
        .eventsByTag(tag, offset)
        .map(
            e ->
                new ObservedEvent(
                    ((Sequence) e.offset()).value(), e.persistenceId(), e.sequenceNr()));
  }

  private static Source<ObservedEvent, NotUsed> bySlices(LsmReadJournal journal, Offset offset) {
    return journal
        .<String>eventsBySlices("order", 0, 1023, offset)
        .map(
            e ->
                new ObservedEvent(
                    ((Sequence) e.offset()).value(), e.persistenceId(), e.sequenceNr()));
  }

  private static void check(List<ObservedEvent> seen, Set<PlannedEvent> expected) {
    assertThat(seen).extracting(ObservedEvent::offset).isSorted().doesNotHaveDuplicates();
    Map<String, Long> last = new HashMap<>();
    for (ObservedEvent s : seen) {
      Long before = last.put(s.persistenceId(), s.sequenceNr());
      assertThat(before == null || before < s.sequenceNr()).as("%s", s).isTrue();
    }
    Set<String> found = new HashSet<>();
    seen.forEach(s -> found.add(s.persistenceId() + "/" + s.sequenceNr()));
    Set<String> wanted = new HashSet<>();
    expected.forEach(p -> wanted.add(p.persistenceId() + "/" + p.sequenceNr()));
    assertThat(found).isEqualTo(wanted);
  }
}
