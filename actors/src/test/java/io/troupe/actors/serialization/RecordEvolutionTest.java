package io.troupe.actors.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the compatibility of records that have different components in two releases. */
class RecordEvolutionTest {
  private static final int PART = 200;
  private static final int WHOLE = 201;

  private static ActorSystem system;
  private static MessageFieldCodec valueCodec;

  record Part(int a) {}

  record GrownPart(int a, @AddedInLaterRelease String b, @AddedInLaterRelease List<String> c) {}

  record Whole(Part part, String text, List<Part> more) {}

  record GrownWhole(
      GrownPart part,
      String text,
      List<GrownPart> more,
      @AddedInLaterRelease long number,
      @AddedInLaterRelease boolean flag,
      @AddedInLaterRelease Optional<GrownPart> another,
      @AddedInLaterRelease OptionalInt optional,
      @AddedInLaterRelease byte[] bytes,
      @AddedInLaterRelease Set<Long> set,
      @AddedInLaterRelease Duration duration,
      @AddedInLaterRelease int last) {}

  @BeforeAll
  static void start() {
    system = ActorSystem.create("growing");
    valueCodec = new MessageFieldCodec(ActorRefResolver.get(Adapter.toTyped(system)));
  }

  @AfterAll
  static void stop() {
    TestKit.shutdownActorSystem(system);
  }

  private static Kryo kryo(Class<?> part, Class<?> whole, SerializationFormat format) {
    Kryo kryo = new Kryo();
    kryo.setReferences(false);
    kryo.register(part, new JavaRecordCodec(part, valueCodec, format), PART);
    kryo.register(whole, new JavaRecordCodec(whole, valueCodec, format), WHOLE);
    return kryo;
  }

  private static byte[] written(Kryo kryo, Object o) {
    Output out = new Output(16, -1);
    kryo.writeClassAndObject(out, o);
    return out.toBytes();
  }

  private static Object read(Kryo kryo, byte[] bytes) {
    Input in = new Input(bytes);
    Object o = kryo.readClassAndObject(in);
    assertThat(in.position()).isEqualTo(bytes.length);
    return o;
  }

  private static Kryo former() {
    return kryo(Part.class, Whole.class, SerializationFormat.NEWEST);
  }

  private static Kryo newer() {
    return kryo(GrownPart.class, GrownWhole.class, SerializationFormat.NEWEST);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 100, 127, 128, 20_000, 3_000_000})
  void skipsUnknownComponents(int textLength) {
    String text = "x".repeat(textLength);
    GrownWhole sent =
        new GrownWhole(
            new GrownPart(1, text, List.of("p", text)),
            text,
            List.of(new GrownPart(2, "q", List.of()), new GrownPart(3, text, List.of())),
            5,
            true,
            Optional.of(new GrownPart(4, "r", List.of())),
            OptionalInt.of(6),
            new byte[] {7},
            Set.of(8L),
            Duration.ofDays(9),
            10);

    assertThat(read(former(), written(newer(), sent)))
        .isEqualTo(new Whole(new Part(1), text, List.of(new Part(2), new Part(3))));
  }

  @Test
  void missingComponentsGetEmptyValues() {
    Whole sent = new Whole(new Part(1), "t", List.of(new Part(2)));

    assertThat(read(newer(), written(former(), sent)))
        .usingRecursiveComparison()
        .isEqualTo(grown(1, "t", 2));
  }

  @Test
  void readsFormatWithoutLengths() {
    Kryo now = kryo(GrownPart.class, GrownWhole.class, SerializationFormat.WITHOUT_LENGTHS);

    assertThat(read(now, withoutLengths(new Whole(new Part(1), "t", List.of(new Part(2))))))
        .usingRecursiveComparison()
        .isEqualTo(grown(1, "t", 2));
  }

  private static byte[] withoutLengths(Whole w) {
    Output out = new Output(100);
    out.writeVarInt(WHOLE + 2, true);
    out.writeInt(w.part().a());
    valueCodec.writeText(out, w.text());
    out.writeVarInt(w.more().size(), true);
    for (Part p : w.more()) {
      out.writeByte(0);
      out.writeVarInt(PART + 2, true);
      out.writeInt(p.a());
    }
    return out.toBytes();
  }

  private static GrownWhole grown(int part, String text, int more) {
    return new GrownWhole(
        new GrownPart(part, "", List.of()),
        text,
        List.of(new GrownPart(more, "", List.of())),
        0,
        false,
        Optional.empty(),
        OptionalInt.empty(),
        new byte[0],
        Set.of(),
        Duration.ZERO,
        0);
  }

  @Test
  void rejectsMissingOriginalComponent() {
    byte[] whole = written(former(), new Whole(new Part(1), "", List.of()));
    byte[] part = {whole[0], 1, 0};

    assertThatThrownBy(() -> read(former(), part)).isInstanceOf(RuntimeException.class);
  }

  @Test
  void addedComponentsMustBeLastAndHaveEmptyValue() {
    record Between(@AddedInLaterRelease int a, int b) {}
    record Needed(int a, @AddedInLaterRelease Part b) {}

    assertThatThrownBy(
            () -> new JavaRecordCodec(Between.class, valueCodec, SerializationFormat.NEWEST))
        .hasMessageContaining("b follows an @AddedInLaterRelease component");
    assertThatThrownBy(
            () -> new JavaRecordCodec(Needed.class, valueCodec, SerializationFormat.NEWEST))
        .hasMessageContaining("use an Optional");
  }
}
