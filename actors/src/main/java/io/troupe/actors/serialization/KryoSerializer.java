package io.troupe.actors.serialization;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import com.esotericsoftware.kryo.kryo5.util.Pool;
import io.troupe.actors.fs.Name;
import io.troupe.actors.policy.BuiltInProviders;
import io.troupe.actors.schema.KryoSerializable;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.ByteBufferSerializer;
import org.apache.pekko.serialization.JSerializer;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * Pekko's serializer of all Troupe messages, events and states: a byte for the {@link
 * SerializationFormat}, then Kryo's class number and the record's components. A class that no
 * {@link KryoRegistrations} names is an error, in both directions.
 *
 * <p>Thread-safe; Kryo instances and buffers are pooled.
 */
public final class KryoSerializer extends JSerializer implements ByteBufferSerializer {
  private static final int IDENTIFIER = 7_011;
  private static final int NAME_ID = 100;
  private static final int INITIAL_BUFFER_BYTES = 1 << 10;

  /** A larger message is a design error, since file data travels over object streams. */
  private static final int MAX_BUFFER_BYTES = 16 << 20;

  private static final int MAX_POOLED = 32;

  /** Larger buffers are not pooled. */
  private static final int MAX_KEPT_BUFFER_BYTES = 256 << 10;

  private final Map<Class<?>, Integer> registrations;
  private final Pool<PooledKryo> workers;

  /** Kryo instances for the format without record lengths. */
  private final Pool<Kryo> legacyReaders;

  /** One thread's Kryo with its output buffer. */
  private record PooledKryo(Kryo kryo, Output out) {}

  public KryoSerializer(ExtendedActorSystem system) {
    this(new MessageFieldCodec(ActorRefResolver.get(Adapter.toTyped(system))));
  }

  private KryoSerializer(MessageFieldCodec valueCodec) {
    this.registrations = load();
    this.workers =
        new Pool<>(true, false, MAX_POOLED) {
          @Override
          protected PooledKryo create() {
            return new PooledKryo(
                newKryo(valueCodec, SerializationFormat.NEWEST),
                new Output(INITIAL_BUFFER_BYTES, MAX_BUFFER_BYTES));
          }
        };
    this.legacyReaders =
        new Pool<>(true, false, MAX_POOLED) {
          @Override
          protected Kryo create() {
            return newKryo(valueCodec, SerializationFormat.WITHOUT_LENGTHS);
          }
        };
  }

  /** Returns a serializer for messages whose only actor reference is the reply address. */
  public static KryoSerializer withoutActorSystem() {
    return new KryoSerializer(new MessageFieldCodec());
  }

  /** Returns the system's serializer for Troupe messages. */
  public static KryoSerializer of(ActorSystem<?> system) {
    try {
      return (KryoSerializer)
          SerializationExtension.get(system.classicSystem()).serializerFor(KryoSerializable.class);
    } catch (NotSerializableException e) {
      throw new IllegalStateException("no serializer is bound to Troupe's messages", e);
    }
  }

  private static Map<Class<?>, Integer> load() {
    Map<Class<?>, Integer> byClass = new HashMap<>();
    Map<Integer, Class<?>> byId = new HashMap<>();
    KryoRegistrations.Registrar registrar =
        (id, type) -> {
          if (id <= NAME_ID || byId.putIfAbsent(id, type) != null) {
            throw new IllegalStateException(
                "Kryo number " + id + " of " + type.getName() + " is taken: " + byId.get(id));
          }
          if (byClass.putIfAbsent(type, id) != null) {
            throw new IllegalStateException(type.getName() + " is registered twice");
          }
          if (!type.isRecord() && !type.isEnum()) {
            throw new IllegalStateException(type.getName() + " is neither record nor enum");
          }
        };
    for (KryoRegistrations r : BuiltInProviders.create(KryoRegistrations.class)) {
      r.register(registrar);
    }
    return Map.copyOf(byClass);
  }

  private Kryo newKryo(MessageFieldCodec valueCodec, SerializationFormat format) {
    Kryo kryo = new Kryo();
    kryo.setRegistrationRequired(true);
    kryo.setReferences(false);
    kryo.register(Name.class, new FileNameKryoSerializer(valueCodec), NAME_ID);
    registrations.forEach(
        (type, id) ->
            kryo.register(
                type,
                new LazyKryoSerializer(
                    type,
                    () ->
                        type.isEnum()
                            ? new EnumCodec(type)
                            : new JavaRecordCodec(type, valueCodec, format)),
                id));
    return kryo;
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public boolean includeManifest() {
    return false;
  }

  @Override
  public byte[] toBinary(Object o) {
    PooledKryo w = workers.obtain();
    try {
      write(w, o);
      return w.out.toBytes();
    } finally {
      release(w);
    }
  }

  /**
   * Serializes a request for {@link #fromBinary(byte[], ActorRef)}.
   *
   * @param replyTo the reply address; it is written as a placeholder that the receiver fills in
   */
  public byte[] toBinary(Object request, ActorRef<?> replyTo) {
    PooledKryo w = workers.obtain();
    try {
      MessageFieldCodec.setReplyTo(w.kryo, replyTo);
      write(w, request);
      return w.out.toBytes();
    } finally {
      release(w);
    }
  }

  @Override
  public void toBinary(Object o, ByteBuffer buf) {
    PooledKryo w = workers.obtain();
    try {
      write(w, o);
      buf.put(w.out.getBuffer(), 0, w.out.position());
    } finally {
      release(w);
    }
  }

  /** Serializes and compresses an object. Releases before 0.4 cannot read the result. */
  public byte[] toCompressedBinary(Object o) {
    byte[] bytes = toBinary(o);
    return bytes[0] == CompressedFormat.MARKER ? bytes : CompressedFormat.encode(bytes);
  }

  private void write(PooledKryo w, Object o) {
    w.out.reset();
    w.out.writeByte(SerializationFormat.NEWEST.number());
    try {
      w.kryo.writeClassAndObject(w.out, o);
    } catch (IllegalArgumentException e) {
      // Kryo throws this for an unregistered class.
      throw new SerializationException("not registered with Kryo: " + e.getMessage(), e);
    } catch (KryoException e) {
      throw new SerializationException("cannot serialize " + o.getClass().getName(), e);
    }
    if (CompressedFormat.isNeeded(o, w.out.position())) {
      byte[] compressed = CompressedFormat.encode(w.out.toBytes());
      w.out.reset();
      w.out.writeBytes(compressed);
    }
  }

  private void release(PooledKryo w) {
    w.kryo.reset();
    if (w.out.getBuffer().length > MAX_KEPT_BUFFER_BYTES) {
      w.out.setBuffer(new byte[INITIAL_BUFFER_BYTES], MAX_BUFFER_BYTES);
    }
    workers.free(w);
  }

  @Override
  public Object fromBinaryJava(byte[] bytes, @Nullable Class<?> manifest) {
    if (bytes.length == 0) {
      throw new SerializationException("cannot deserialize an empty message");
    }
    if (bytes[0] == CompressedFormat.MARKER) {
      return fromBinaryJava(CompressedFormat.decode(bytes, MAX_BUFFER_BYTES), manifest);
    }
    return switch (SerializationFormat.of(bytes[0])) {
      case WITH_LENGTHS -> {
        PooledKryo w = workers.obtain();
        try {
          yield read(w.kryo, bytes);
        } finally {
          release(w);
        }
      }
      case WITHOUT_LENGTHS -> {
        Kryo kryo = legacyReaders.obtain();
        try {
          yield read(kryo, bytes);
        } finally {
          kryo.reset();
          legacyReaders.free(kryo);
        }
      }
    };
  }

  /**
   * Deserializes a request from {@link #toBinary(Object, ActorRef)}.
   *
   * @param replyTo replaces the placeholder for the reply address
   */
  public Object fromBinary(byte[] request, ActorRef<?> replyTo) {
    return fromBinary(request, replyTo, Optional.empty());
  }

  /** Deserializes a request from a client that must not refer to actors of the cluster. */
  public Object fromBinary(
      byte[] request, ActorRef<?> replyTo, ClientActorProxyResolver proxyActorResolver) {
    try {
      return fromBinary(request, replyTo, Optional.of(proxyActorResolver));
    } catch (StackOverflowError e) {
      throw new SerializationException("the message's values are nested too deeply");
    }
  }

  private Object fromBinary(
      byte[] request, ActorRef<?> replyTo, Optional<ClientActorProxyResolver> others) {
    if (request.length == 0
        || SerializationFormat.of(request[0]) != SerializationFormat.WITH_LENGTHS) {
      throw new SerializationException("empty request or unsupported format");
    }
    PooledKryo w = workers.obtain();
    try {
      MessageFieldCodec.setReplyTo(w.kryo, replyTo);
      others.ifPresent(o -> MessageFieldCodec.setProxies(w.kryo, o));
      return read(w.kryo, request);
    } finally {
      release(w);
    }
  }

  private static Object read(Kryo kryo, byte[] bytes) {
    try {
      Input in = new Input(bytes, 1, bytes.length - 1);
      Object o = kryo.readClassAndObject(in);
      if (o == null) {
        throw new SerializationException("the message is null");
      }
      if (in.position() != in.limit()) {
        throw new SerializationException(
            (in.limit() - in.position()) + " trailing bytes after " + o.getClass().getName());
      }
      return o;
    } catch (KryoException | IndexOutOfBoundsException e) {
      throw new SerializationException("corrupt message: " + e.getMessage(), e);
    }
  }

  @Override
  public Object fromBinary(ByteBuffer buf, String manifest) {
    byte[] bytes = new byte[buf.remaining()];
    buf.get(bytes);
    return fromBinaryJava(bytes, null);
  }
}
