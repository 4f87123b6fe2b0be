package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.login.FakeOpenIdProvider;
import io.troupe.testkit.Eventually;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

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
