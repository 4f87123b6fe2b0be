package io.troupe.actors.serialization;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import io.troupe.actors.metrics.LatencyRecordingReplyRef;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the values inside messages. A value has a tag if its static type does not determine
 * its kind.
 *
 * <pre>
 *  0 registered class: Kryo's class number, then its fields
 *  1 list: count, tagged values
 *  2 bytes: length, bytes
 *  3 long: 8 bytes
 *  4 int: 4 bytes
 *  5 text: length, UTF-8
 *  6 optional: presence, tagged value
 *  7 actor: text; empty for the reply address
 *  8 uuid: 16 bytes
 *  9 boolean
 * 10 duration
 * 11 instant
 * </pre>
 *
 * A length or count is checked against the remaining input before anything is allocated.
 */
final class MessageFieldCodec {
  private static final int REGISTERED = 0;
  private static final int LIST = 1;
  private static final int BYTES = 2;
  private static final int LONG = 3;
  private static final int INT = 4;
  private static final int TEXT = 5;
  private static final int OPTIONAL = 6;
  private static final int ACTOR = 7;
  private static final int UUID_VALUE = 8;
  private static final int BOOLEAN = 9;
  private static final int DURATION = 10;
  private static final int INSTANT = 11;

  private static final Object REPLY_TO_KEY = "asker";
  private static final Object PROXIES_KEY = "others";

  private final Optional<ActorRefResolver> resolver;

  MessageFieldCodec(ActorRefResolver resolver) {
    this.resolver = Optional.of(resolver);
  }

  /** For a process without an ActorSystem, whose messages may name only the reply address. */
  MessageFieldCodec() {
    this.resolver = Optional.empty();
  }

  private ActorRefResolver resolver() {
    return resolver.orElseThrow(
        () ->
            new SerializationException(
                "serializing or deserializing an actor reference needs an ActorSystem"));
  }

  void writeAny(Kryo kryo, Output out, Object value) {
    switch (value) {
      case List<?> v -> {
        out.writeByte(LIST);
        writeList(kryo, out, v);
      }
      case byte[] v -> {
        out.writeByte(BYTES);
        writeBytes(out, v);
      }
      case Long v -> {
        out.writeByte(LONG);
        out.writeLong(v);
      }
      case Integer v -> {
        out.writeByte(INT);
        out.writeInt(v);
      }
      case String v -> {
        out.writeByte(TEXT);
        writeText(out, v);
      }
      case Optional<?> v -> {
        out.writeByte(OPTIONAL);
        writeOptional(kryo, out, v);
      }
      case ActorRef<?> v -> {
        out.writeByte(ACTOR);
        writeActor(kryo, out, v);
      }
      case UUID v -> {
        out.writeByte(UUID_VALUE);
        writeUuid(out, v);
      }
      case Boolean v -> {
        out.writeByte(BOOLEAN);
        out.writeBoolean(v);
      }
      case Duration v -> {
        out.writeByte(DURATION);
        writeDuration(out, v);
      }
      case Instant v -> {
        out.writeByte(INSTANT);
        writeInstant(out, v);
      }
      default -> {
        out.writeByte(REGISTERED);
        kryo.writeClassAndObject(out, value);
      }
    }
  }

  Object readAny(Kryo kryo, Input in) {
    int tag = in.readByte();
    return switch (tag) {
      case REGISTERED -> {
        Object value = kryo.readClassAndObject(in);
        if (value == null) {
          throw new SerializationException("a required message field is null");
        }
        yield value;
      }
      case LIST -> readList(kryo, in);
      case BYTES -> readBytes(in);
      case LONG -> in.readLong();
      case INT -> in.readInt();
      case TEXT -> readText(in);
      case OPTIONAL -> readOptional(kryo, in);
      case ACTOR -> readActor(kryo, in);
      case UUID_VALUE -> readUuid(in);
      case BOOLEAN -> in.readBoolean();
      case DURATION -> readDuration(in);
      case INSTANT -> readInstant(in);
      default -> throw new SerializationException("unknown kind of value: " + tag);
    };
  }

  void writeList(Kryo kryo, Output out, List<?> values) {
    out.writeVarInt(values.size(), true);
    for (Object v : values) {
      writeAny(kryo, out, v);
    }
  }

  List<Object> readList(Kryo kryo, Input in) {
    int count = length(in);
    List<Object> values = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      values.add(readAny(kryo, in));
    }
    return List.copyOf(values);
  }

  void writeBytes(Output out, byte[] bytes) {
    out.writeVarInt(bytes.length, true);
    out.writeBytes(bytes);
  }

  byte[] readBytes(Input in) {
    return in.readBytes(length(in));
  }

  void writeText(Output out, String text) {
    writeBytes(out, text.getBytes(StandardCharsets.UTF_8));
  }

  String readText(Input in) {
    return new String(readBytes(in), StandardCharsets.UTF_8);
  }

  void writeOptional(Kryo kryo, Output out, Optional<?> value) {
    out.writeBoolean(value.isPresent());
    value.ifPresent(v -> writeAny(kryo, out, v));
  }

  Optional<Object> readOptional(Kryo kryo, Input in) {
    return in.readBoolean() ? Optional.of(readAny(kryo, in)) : Optional.empty();
  }

  void writeOptionalInt(Output out, OptionalInt value) {
    out.writeBoolean(value.isPresent());
    if (value.isPresent()) {
      out.writeInt(value.getAsInt());
    }
  }

  OptionalInt readOptionalInt(Input in) {
    return in.readBoolean() ? OptionalInt.of(in.readInt()) : OptionalInt.empty();
  }

  /** Sets the reply address for the next object. On the wire it is an empty placeholder. */
  @SuppressWarnings("unchecked") // Kryo's graph context is an untyped map
  static void setReplyTo(Kryo kryo, ActorRef<?> replyTo) {
    kryo.getGraphContext().put(REPLY_TO_KEY, replyTo);
  }

  /** Sets the resolver for all other actor addresses in the next object. */
  @SuppressWarnings("unchecked")
  static void setProxies(Kryo kryo, ClientActorProxyResolver proxies) {
    kryo.getGraphContext().put(PROXIES_KEY, proxies);
  }

  @SuppressWarnings("unchecked")
  private static @Nullable Object proxies(Kryo kryo) {
    return kryo.getGraphContext().get(PROXIES_KEY);
  }

  @SuppressWarnings("unchecked")
  private static @Nullable Object replyTo(Kryo kryo) {
    return kryo.getGraphContext().get(REPLY_TO_KEY);
  }

  void writeActor(Kryo kryo, Output out, ActorRef<?> ref) {
    boolean isReplyTo = ref.equals(replyTo(kryo));
    writeText(
        out,
        isReplyTo ? "" : resolver().toSerializationFormat(LatencyRecordingReplyRef.unwrap(ref)));
  }

  ActorRef<?> readActor(Kryo kryo, Input in) {
    String text = readText(in);
    if (!text.isEmpty()) {
      return proxies(kryo) instanceof ClientActorProxyResolver proxies
          ? proxies.resolve(text)
          : resolver().resolveActorRef(text);
    }
    if (replyTo(kryo) instanceof ActorRef<?> replyTo) {
      return replyTo;
    }
    throw new SerializationException("no reply address was supplied");
  }

  void writeUuid(Output out, UUID uuid) {
    out.writeLong(uuid.getMostSignificantBits());
    out.writeLong(uuid.getLeastSignificantBits());
  }

  UUID readUuid(Input in) {
    return new UUID(in.readLong(), in.readLong());
  }

  void writeDuration(Output out, Duration d) {
    out.writeLong(d.getSeconds());
    out.writeInt(d.getNano());
  }

  Duration readDuration(Input in) {
    return Duration.ofSeconds(in.readLong(), in.readInt());
  }

  void writeInstant(Output out, Instant i) {
    out.writeLong(i.getEpochSecond());
    out.writeInt(i.getNano());
  }

  Instant readInstant(Input in) {
    return Instant.ofEpochSecond(in.readLong(), in.readInt());
  }

  /** Every element takes a byte at least, so that a count can never exceed what is left. */
  static int length(Input in) {
    int n = in.readVarInt(true);
    int left = in.limit() - in.position();
    if (n < 0 || n > left) {
      throw new SerializationException(
          "a message field declares length " + n + ", but only " + left + " bytes are left");
    }
    return n;
  }
}
