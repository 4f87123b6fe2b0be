package io.troupe.actors.serialization;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;

/** Codecs are built on first use, so only this test finds a rarely sent record that has none. */
final class RegisteredRecordsTest {
  @Test
  void everyRecordOfEveryModuleHasACodec() {
    List<JavaRecordCodec> codecs = new ArrayList<>();

    for (KryoRegistrations module : ServiceLoader.load(KryoRegistrations.class)) {
      module.register(
          (id, type) -> {
            if (type.isRecord()) {
              codecs.add(
                  new JavaRecordCodec(type, new MessageFieldCodec(), SerializationFormat.NEWEST));
            }
          });
    }

    assertThat(codecs).hasSizeGreaterThan(150);
  }
}
