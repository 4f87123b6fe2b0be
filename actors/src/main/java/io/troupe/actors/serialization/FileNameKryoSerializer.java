package io.troupe.actors.serialization;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import io.troupe.actors.fs.Name;

/** A {@link Name} as its bytes. */
final class FileNameKryoSerializer extends Serializer<Name> {
  private final MessageFieldCodec valueCodec;

  FileNameKryoSerializer(MessageFieldCodec valueCodec) {
    super(false, true);
    this.valueCodec = valueCodec;
  }

  @Override
  public void write(Kryo kryo, Output out, Name name) {
    valueCodec.writeBytes(out, name.bytes());
  }

  @Override
  public Name read(Kryo kryo, Input in, Class<? extends Name> type) {
    return Name.of(valueCodec.readBytes(in));
  }
}
