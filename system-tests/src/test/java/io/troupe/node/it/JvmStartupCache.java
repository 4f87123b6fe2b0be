package io.troupe.node.it;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/**
 * The startup cache of the processes that tests start, made once per jar. It halves the processor
 * time of a start. {@code bin/train} makes better ones, but takes two minutes.
 */
final class JvmStartupCache {
  static final Path CACHE = cache();
  static final String OPTION = "-XX:AOTCache=" + CACHE;

  private JvmStartupCache() {}

  private static Path cache() {
    Path jar = Path.of(TroupeProcess.JAR);
    Path cache = Path.of(jar + ".test-aot");
    try {
      if (Files.notExists(cache)
          || Files.getLastModifiedTime(cache).compareTo(Files.getLastModifiedTime(jar)) < 0) {
        Path written = Path.of(cache + ".new");
        train(written);
        Files.move(written, cache, StandardCopyOption.ATOMIC_MOVE);
      }
      return cache;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Loads the classes for TLS, for a peer, for replicas and, where FUSE works, for a mount. */
  private static void train(Path cache) throws IOException {
    Path dir = Files.createTempDirectory("trained");
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    boolean mounts = TestPrerequisite.FUSE_DEVICE.isMet() && TestPrerequisite.FUSERMOUNT.isMet();
    String port = Integer.toString(FreePortFinder.find());
    String address = "127.0.0.1:" + port;
    String keys = TroupeProcess.localNodes(dir);
    List<String> first =
        new ArrayList<>(
            mounts
                ? List.of("up", "--mount", mount.toString())
                : List.of("node", "--roles", "dir,mrc,osd,gateway"));
    first.addAll(List.of("--port", port, "--data", dir.resolve("first").toString(), keys));
    List<String> second =
        List.of(
            "node",
            "--roles",
            "mrc,osd",
            "--port",
            "0",
            "--seed",
            address,
            "--data",
            dir.resolve("second").toString(),
            keys);
    List<String> volume =
        List.of(
            "mkvol",
            "copied",
            "--replicas",
            "2",
            "--metadata-replicas",
            "2",
            "--node",
            address,
            keys);
    try (TroupeProcess node = TroupeProcess.startForCache(cache, "Stop with", first)) {
      try (TroupeProcess _ = TroupeProcess.startUncached("is running", second);
          TroupeProcess _ = TroupeProcess.startUncached("volume copied", volume)) {
        ShellRunner.run(
            mount,
            "for i in $(seq 20); do seq $i 9999 >f$i; done; sync f1; cat f*; ls -l; mv f1 g; rm f*");
      }
      node.finishCache();
    } finally {
      TroupeProcess.detach(mount);
    }
    ShellRunner.run(dir, "rm -r \"$PWD\"");
  }
}
