package io.troupe.actors.serialization;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.agrona.UnsafeApi;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a record as its components in order, by static type, without names or nulls. Reading
 * calls the canonical constructor, so its validation also applies to received data.
 *
 * <p>A record is prefixed with its length, so a reader can skip unknown components and detect
 * missing ones: see {@link AddedInLaterRelease}. {@link SerializationFormat} 1 has no lengths.
 */
final class JavaRecordCodec extends Serializer<Object> {
  /** How a component is written, decided once from its static type. */
  private enum ComponentKind {
    LONG,
    INT,
    BOOLEAN,
    TEXT,
    BYTES,
    LIST,
    SET,
    OPTIONAL,
    OPTIONAL_INT,
    ACTOR,
    UUID,
    DURATION,
    INSTANT,
    FINAL,
    ANY
  }

  /** The size of a length prefix that fits the largest record. */
  private static final int MAX_LENGTH_BYTES = 4;

  /** Shared by all Kryo instances, so that the JVM compiles each method handle once. */
  private static final ClassValue<RecordFactory> FACTORIES =
      new ClassValue<>() {
        @Override
        protected RecordFactory computeValue(Class<?> type) {
          return RecordFactory.of(type);
        }
      };

  private final Class<?> type;
  private final MessageFieldCodec valueCodec;
  private final SerializationFormat format;
  private final ComponentKind[] kinds;

  /** The number of components without {@link AddedInLaterRelease}. */
  private final int originalCount;

  /** Bytes left free for the length: a guess, so that long records are seldom moved. */
  private final int lengthBytes;

  private final Class<?>[] componentTypes;

  /** The element types of lists, sets and optionals, which constructors do not check. */
  private final Class<?>[] elementTypes;

  /**
   * Fields are read by offset. A method handle for each would be a class of its own that the JVM
   * has to generate and compile, and slow until then.
   */
  private final long[] offsets;

  private final RecordFactory factory;

  JavaRecordCodec(Class<?> type, MessageFieldCodec valueCodec, SerializationFormat format) {
    super(false, true);
    this.type = type;
    this.valueCodec = valueCodec;
    this.format = format;
    RecordComponent[] components = type.getRecordComponents();
    this.componentTypes =
        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    this.kinds =
        Arrays.stream(componentTypes).map(JavaRecordCodec::kindOf).toArray(ComponentKind[]::new);
    this.elementTypes =
        Arrays.stream(components).map(JavaRecordCodec::elementType).toArray(Class<?>[]::new);
    this.originalCount = countOriginal(components);
    this.lengthBytes =
        Arrays.stream(kinds).anyMatch(JavaRecordCodec::mayBeLong) ? MAX_LENGTH_BYTES : 1;
    this.offsets = Arrays.stream(components).mapToLong(c -> offsetOf(type, c.getName())).toArray();
    this.factory = FACTORIES.get(type);
  }

  private static long offsetOf(Class<?> type, String field) {
    try {
      return UnsafeApi.objectFieldOffset(type.getDeclaredField(field));
    } catch (NoSuchFieldException e) {
      throw new SerializationException("cannot access the components of " + type.getName(), e);
    }
  }

  private static Class<?> elementType(RecordComponent component) {
    Type element =
        component.getGenericType() instanceof ParameterizedType p
            ? p.getActualTypeArguments()[0]
            : Object.class;
    return (element instanceof ParameterizedType p ? p.getRawType() : element) instanceof Class<?> c
        ? c
        : Object.class;
  }

  private List<Object> checked(List<Object> elements, int component) {
    for (Object element : elements) {
      check(element, component);
    }
    return elements;
  }

  private Optional<Object> checked(Optional<Object> element, int component) {
    element.ifPresent(e -> check(e, component));
    return element;
  }

  private void check(Object element, int component) {
    if (!elementTypes[component].isInstance(element)) {
      throw new SerializationException(
          "unexpected element type " + element.getClass().getName() + " in " + type.getName());
    }
  }

  private int countOriginal(RecordComponent[] components) {
    int count = 0;
    for (int i = 0; i < components.length; i++) {
      if (!components[i].isAnnotationPresent(AddedInLaterRelease.class)) {
        if (count < i) {
          throw new SerializationException(
              type.getName()
                  + "."
                  + components[i].getName()
                  + " follows an @AddedInLaterRelease component, so it must be @AddedInLaterRelease too");
        }
        count++;
      } else if (emptyValue(kinds[i]) == null) {
        throw new SerializationException(
            "%s.%s is @AddedInLaterRelease, but %s has no empty value: use an Optional"
                .formatted(type.getName(), components[i].getName(), componentTypes[i].getName()));
      }
    }
    return count;
  }

  /**
   * Returns the value of a component that the writer omitted; null if the type has no empty value.
   */
  private static @Nullable Object emptyValue(ComponentKind kind) {
    return switch (kind) {
      case LONG -> 0L;
      case INT -> 0;
      case BOOLEAN -> false;
      case TEXT -> "";
      case BYTES -> new byte[0];
      case LIST -> List.of();
      case SET -> Set.of();
      case OPTIONAL -> Optional.empty();
      case OPTIONAL_INT -> OptionalInt.empty();
      case DURATION -> Duration.ZERO;
      case ACTOR, UUID, INSTANT, FINAL, ANY -> null;
    };
  }

  private static boolean mayBeLong(ComponentKind kind) {
    return switch (kind) {
      case TEXT, BYTES, LIST, SET, OPTIONAL, ANY -> true;
      default -> false;
    };
  }

  private static ComponentKind kindOf(Class<?> c) {
    if (c == long.class) {
      return ComponentKind.LONG;
    } else if (c == int.class) {
      return ComponentKind.INT;
    } else if (c == boolean.class) {
      return ComponentKind.BOOLEAN;
    } else if (c == String.class) {
      return ComponentKind.TEXT;
    } else if (c == byte[].class) {
      return ComponentKind.BYTES;
    } else if (c == List.class) {
      return ComponentKind.LIST;
    } else if (c == Set.class) {
      return ComponentKind.SET;
    } else if (c == Optional.class) {
      return ComponentKind.OPTIONAL;
    } else if (c == OptionalInt.class) {
      return ComponentKind.OPTIONAL_INT;
    } else if (c == ActorRef.class) {
      return ComponentKind.ACTOR;
    } else if (c == UUID.class) {
      return ComponentKind.UUID;
    } else if (c == Duration.class) {
      return ComponentKind.DURATION;
    } else if (c == Instant.class) {
      return ComponentKind.INSTANT;
    } else if (c.isRecord() || (c.isEnum() && !c.isInterface())) {
      return ComponentKind.FINAL;
    } else if (c.isPrimitive() || c.isArray()) {
      throw new SerializationException("cannot serialize a component of type " + c.getName());
    }
    return ComponentKind.ANY;
  }

  @Override
  public void write(Kryo kryo, Output out, Object record) {
    int start = out.position();
    for (int i = 0; i < lengthBytes; i++) {
      out.writeByte(0);
    }
    writeComponents(kryo, out, type.cast(record)); // the offsets are valid for no other type
    int length = out.position() - start - lengthBytes;
    int needed = lengthBytes;
    while (length >>> (7 * needed) != 0) {
      needed++;
    }
    if (needed > lengthBytes) {
      for (int i = lengthBytes; i < needed; i++) {
        out.writeByte(0);
      }
      byte[] buffer = out.getBuffer();
      System.arraycopy(buffer, start + lengthBytes, buffer, start + needed, length);
    }
    writeLength(out.getBuffer(), start, needed, length);
  }

  /** Writes Kryo's positive varint, padded to the given number of bytes. */
  private static void writeLength(byte[] buffer, int at, int bytes, int length) {
    for (int i = 0; i < bytes; i++) {
      int more = i < bytes - 1 ? 0x80 : 0;
      buffer[at + i] = (byte) (((length >>> (7 * i)) & 0x7f) | more);
    }
  }

  private void writeComponents(Kryo kryo, Output out, Object record) {
    for (int i = 0; i < kinds.length; i++) {
      switch (kinds[i]) {
        case LONG -> out.writeLong(UnsafeApi.getLong(record, offsets[i]));
        case INT -> out.writeInt(UnsafeApi.getInt(record, offsets[i]));
        case BOOLEAN -> out.writeBoolean(UnsafeApi.getBoolean(record, offsets[i]));
        case TEXT -> valueCodec.writeText(out, (String) component(record, i));
        case BYTES -> valueCodec.writeBytes(out, (byte[]) component(record, i));
        case LIST -> valueCodec.writeList(kryo, out, (List<?>) component(record, i));
        case SET -> valueCodec.writeList(kryo, out, List.copyOf((Set<?>) component(record, i)));
        case OPTIONAL -> valueCodec.writeOptional(kryo, out, (Optional<?>) component(record, i));
        case OPTIONAL_INT -> valueCodec.writeOptionalInt(out, (OptionalInt) component(record, i));
        case ACTOR -> valueCodec.writeActor(kryo, out, (ActorRef<?>) component(record, i));
        case UUID -> valueCodec.writeUuid(out, (UUID) component(record, i));
        case DURATION -> valueCodec.writeDuration(out, (Duration) component(record, i));
        case INSTANT -> valueCodec.writeInstant(out, (Instant) component(record, i));
        case FINAL -> kryo.writeObject(out, component(record, i));
        case ANY -> valueCodec.writeAny(kryo, out, component(record, i));
      }
    }
  }

  @Override
  public Object read(Kryo kryo, Input in, Class<? extends Object> ignored) {
    if (format == SerializationFormat.WITHOUT_LENGTHS) {
      return read(kryo, in, originalCount);
    }
    int length = MessageFieldCodec.length(in);
    int outer = in.limit();
    int end = in.position() + length;
    in.setLimit(end);
    Object record = read(kryo, in, kinds.length);
    in.setLimit(outer);
    in.setPosition(end);
    return record;
  }

  /**
   * Reads up to {@code count} components. Added components may be missing at the end of the input.
   */
  private Object read(Kryo kryo, Input in, int count) {
    Object[] args = new Object[kinds.length];
    for (int i = 0; i < kinds.length; i++) {
      if (i >= count || (i >= originalCount && in.position() == in.limit())) {
        args[i] = emptyValue(kinds[i]);
        continue;
      }
      args[i] =
          switch (kinds[i]) {
            case LONG -> in.readLong();
            case INT -> in.readInt();
            case BOOLEAN -> in.readBoolean();
            case TEXT -> valueCodec.readText(in);
            case BYTES -> valueCodec.readBytes(in);
            case LIST -> checked(valueCodec.readList(kryo, in), i);
            case SET -> Set.copyOf(checked(valueCodec.readList(kryo, in), i));
            case OPTIONAL -> checked(valueCodec.readOptional(kryo, in), i);
            case OPTIONAL_INT -> valueCodec.readOptionalInt(in);
            case ACTOR -> valueCodec.readActor(kryo, in);
            case UUID -> valueCodec.readUuid(in);
            case DURATION -> valueCodec.readDuration(in);
            case INSTANT -> valueCodec.readInstant(in);
            case FINAL -> kryo.readObject(in, componentTypes[i]);
            case ANY -> valueCodec.readAny(kryo, in);
          };
    }
    try {
      return factory.newRecord(args);
    } catch (Throwable e) {
      throw new SerializationException("the bytes are not a valid " + type.getName(), e);
    }
  }

  private Object component(Object record, int i) {
    Object v = UnsafeApi.getReference(record, offsets[i]);
    if (v == null) {
      throw new SerializationException(
          "cannot serialize null in "
              + type.getName()
              + "."
              + type.getRecordComponents()[i].getName());
    }
    return v;
  }
}
