package io.troupe.lsm.pekko;

import java.nio.charset.StandardCharsets;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Serializes the tests' events and states as text, and fails for "unserializable". Public so that
 * Pekko can instantiate it.
 */
public final class TextSerializer extends SerializerWithStringManifest {
  @Override
  public int identifier() {
    return 99_001;
  }

  @Override
  public String manifest(Object o) {
    return o.getClass().getSimpleName();
  }

  @Override
  public byte[] toBinary(Object o) {
    String text =
        switch (o) {
          case EventSourcedLedgerEntity.Added a -> a.text();
          case EventSourcedLedgerEntity.Total t -> Integer.toString(t.events());
          case DurableCounterEntity.Count c -> Integer.toString(c.value());
          default -> throw new IllegalArgumentException("what is " + o);
        };
    if (text.equals("unserializable")) {
      throw new IllegalArgumentException("asked to fail");
    }
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    return switch (manifest) {
      case "Added" -> new EventSourcedLedgerEntity.Added(text);
      case "Total" -> new EventSourcedLedgerEntity.Total(Integer.parseInt(text));
      case "Count" -> new DurableCounterEntity.Count(Integer.parseInt(text));
      default -> throw new IllegalArgumentException("what is " + manifest);
    };
  }
}
