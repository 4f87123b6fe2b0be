package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentImpl;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.testkit.TestProbe;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Drives a journal with the protocol of a persistent actor. */
final class JournalProbe {
  private static final int INSTANCE = 1;

  final String id;
  private final ActorRef journal;
  private final TestProbe probe;
  private final String writer;

  JournalProbe(PersistenceTestNode node, String id) {
    this(node, id, UUID.randomUUID().toString());
  }

  JournalProbe(PersistenceTestNode node, String id, String writer) {
    this(node, node.journal(), id, writer);
  }

  JournalProbe(PersistenceTestNode node, ActorRef journal, String id, String writer) {
    this.id = id;
    this.journal = journal;
    this.probe = node.probe();
    this.writer = writer;
  }

  PersistentRepr event(long sequenceNr, Object payload) {
    return new PersistentImpl(
        payload, sequenceNr, id, "", false, Actor.noSender(), writer, 0, Option.empty());
  }

  static AtomicWrite atomic(PersistentRepr... events) {
    return AtomicWrite.apply(CollectionConverters.asScala(List.of(events)).toSeq());
  }

  /** Writes the events {@code e-<number>}, each in its own atomic write. */
  void write(long from, long to) {
    writeAll(LongStream.rangeClosed(from, to).mapToObj(n -> atomic(event(n, "e-" + n))).toList());
    for (long n = from; n <= to; n++) {
      assertThat(expect(JournalProtocol.WriteMessageSuccess.class).persistent().sequenceNr())
          .isEqualTo(n);
    }
  }

  /** Sends writes and awaits the overall reply. The per-event replies follow. */
  void writeAll(List<AtomicWrite> writes) {
    send(writes);
    probe.expectMsg(JournalProtocol.WriteMessagesSuccessful$.MODULE$);
  }

  void send(List<AtomicWrite> writes) {
    journal.tell(
        new JournalProtocol.WriteMessages(
            CollectionConverters.asScala(new ArrayList<PersistentEnvelope>(writes)).toSeq(),
            probe.ref(),
            INSTANCE),
        probe.ref());
  }

  <T> T expect(Class<T> message) {
    return probe.expectMsgClass(
        scala.jdk.javaapi.DurationConverters.toScala(PersistenceTestNode.TIMEOUT), message);
  }

  /** The result of a replay. */
  record Replay(List<PersistentRepr> events, long highest) {
    List<Object> payloads() {
      return events.stream().<Object>map(PersistentRepr::payload).toList();
    }

    List<Long> numbers() {
      return events.stream().map(PersistentRepr::sequenceNr).toList();
    }
  }

  Replay replay() {
    return replay(1, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  Replay replay(long from, long to, long max) {
    requestReplay(from, to, max);
    List<PersistentRepr> events = new ArrayList<>();
    while (true) {
      switch (expect(Object.class)) {
        case JournalProtocol.ReplayedMessage m -> events.add(m.persistent());
        case JournalProtocol.RecoverySuccess s -> {
          return new Replay(events, s.highestSequenceNr());
        }
        case Object other -> throw new AssertionError("unexpected " + other);
      }
    }
  }

  void requestReplay(long from, long to, long max) {
    journal.tell(new JournalProtocol.ReplayMessages(from, to, max, id, probe.ref()), probe.ref());
  }

  void delete(long to) {
    journal.tell(new JournalProtocol.DeleteMessagesTo(id, to, probe.ref()), probe.ref());
    assertThat(expect(org.apache.pekko.persistence.DeleteMessagesSuccess.class).toSequenceNr())
        .isEqualTo(to);
  }
}
