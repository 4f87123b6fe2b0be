package io.troupe.lsm.pekko;

import java.nio.ByteBuffer;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;

/**
 * Serializes objects together with the serializer id and manifest needed to read them back.
 *
 * <pre>
 *   | serializer id (i32) | manifest (text) | bytes … |
 * </pre>
 */
final class PersistencePayloadSerializer {
  private final Serialization serialization;

  PersistencePayloadSerializer(ExtendedActorSystem system) {
    this.serialization = SerializationExtension.get(system);
  }

  /** Serializes an object. Serializer exceptions propagate. */
  byte[] encode(Object o) {
    Serializer serializer = serialization.findSerializerFor(o);
    byte[] manifest = StringFieldCodec.text(Serializers.manifestFor(serializer, o));
    byte[] bytes = serialization.serialize(o).get();
    ByteBuffer out = ByteBuffer.allocate(4 + StringFieldCodec.size(manifest) + bytes.length);
    out.putInt(serializer.identifier());
    StringFieldCodec.put(out, manifest);
    return out.put(bytes).array();
  }

  /** Decodes the rest of the buffer. */
  Object decode(ByteBuffer in) {
    int serializer = in.getInt();
    String manifest = StringFieldCodec.get(in);
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return serialization.deserialize(bytes, serializer, manifest).get();
  }
}
