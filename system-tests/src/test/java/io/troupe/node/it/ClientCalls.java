package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.CompletionStage;

/** Blocking calls of the Java client. */
final class ClientCalls {
  private ClientCalls() {}

  static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Writes a new file and verifies it. Returns true, so that it can serve as a condition. */
  static boolean writesAndReads(TroupeVolume volume, String path) {
    byte[] bytes = new byte[1 << 20];
    new Random(path.hashCode()).nextBytes(bytes);
    ByteBuffer read = ByteBuffer.allocate(bytes.length);
    try (TroupeFile file = get(volume.create(path))) {
      get(file.write(ByteBuffer.wrap(bytes), 0));
      get(file.flush());
      get(file.read(read, 0));
    }
    assertThat(read.array()).isEqualTo(bytes);
    return true;
  }
}
