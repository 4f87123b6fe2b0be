package io.troupe.actors.serialization;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import java.util.function.Supplier;

/**
 * Builds the codec of a class on first use, and registers it in its own place. A process uses few
 * of the hundreds of registered classes, and each codec costs reflection and method handles.
 */
final class LazyKryoSerializer extends Serializer<Object> {
  private final Class<?> type;
  private final Supplier<Serializer<Object>> codec;

  LazyKryoSerializer(Class<?> type, Supplier<Serializer<Object>> codec) {
    super(false, true);
    this.type = type;
    this.codec = codec;
  }

  private Serializer<Object> install(Kryo kryo) {
    Serializer<Object> built = codec.get();
    kryo.getRegistration(type).setSerializer(built);
    return built;
  }

  @Override
  public void write(Kryo kryo, Output out, Object value) {
    install(kryo).write(kryo, out, value);
  }

  @Override
  public Object read(Kryo kryo, Input in, Class<? extends Object> expected) {
    return install(kryo).read(kryo, in, expected);
  }
}
