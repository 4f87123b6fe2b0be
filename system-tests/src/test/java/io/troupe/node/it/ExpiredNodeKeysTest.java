package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A secured cluster of release 0.2 opens after the certificates of all its nodes have expired. */
@LongTest
@RequiresMount
final class ExpiredNodeKeysTest {
  @TempDir Path dir;

  @Test
  @RequiresTestPrerequisite({
    TestPrerequisite.FAKETIME,
    TestPrerequisite.PYTHON,
    TestPrerequisite.ROOT
  })
  void nodesRenewTheirKeysAndServeAllData() throws Exception {
    ReleasedDataTest.unpack("5c46062e/three", dir);
    String expired = Files.readString(dir.resolve("n2/key.pem"));
    Path mount = Files.createDirectory(dir.resolve("mount"));
    int first = FreePortFinder.find();
    String seed = "--seed=127.0.0.1:" + first;
    List<TroupeProcess> nodes = new CopyOnWriteArrayList<>();
    List<Callable<Boolean>> starts =
        List.of(
            () -> nodes.add(start("n1", first, "--mount=home=" + mount)),
            () -> nodes.add(start("n2", FreePortFinder.find(), seed)),
            () -> nodes.add(start("n3", FreePortFinder.find(), seed)));

    try (ExecutorService starting = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Boolean> started : starting.invokeAll(starts)) {
        started.get();
      }

      Path list = Path.of("../node/src/test/resources/released/list.py").toAbsolutePath();
      assertThat(ShellRunner.run(dir, "python3 '" + list + "' mount").lines())
          .containsExactlyElementsOf(ReleasedDataTest.expectedListing("1ef71b5/tree.txt"));
      assertThat(dir.resolve("n2/key.pem")).content().isNotEqualTo(expired);
    } finally {
      nodes.forEach(TroupeProcess::close);
      var unused = ShellRunner.attempt(dir, "while umount -l mount; do :; done");
    }
  }

  /** Certificates last 90 days, so all have expired a year from now. */
  private TroupeProcess start(String name, int port, String option) throws IOException {
    Path data = dir.resolve(name);
    Files.delete(data.resolve("peers")); // the nodes had other ports
    List<String> args = new ArrayList<>(List.of("node", "--roles=dir,mrc,osd,gateway", option));
    args.addAll(List.of("--host=127.0.0.1", "--port=" + port, "--data=" + data));
    args.addAll(List.of("-Dtroupe.directory.replicas=3", TroupeProcess.localNodes(dir)));
    return TroupeProcess.startWith(TroupeProcess.clockOffset("+365d"), "is running", args);
  }
}
