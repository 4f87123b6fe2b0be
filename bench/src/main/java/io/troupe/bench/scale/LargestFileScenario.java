package io.troupe.bench.scale;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.VirtualNetwork;
import io.troupe.bench.report.BenchTempDirectory;
import java.io.DataInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Writes one file through a mount until three real OSDs with one copy are full. Needs root. */
final class LargestFileScenario {
  private static final int OSDS = 3;
  private static final int BLOCK_BYTES = 1 << 20;

  private LargestFileScenario() {}

  static Map<String, Double> measure() throws IOException {
    try (var scratch = BenchTempDirectory.in(Path.of(System.getProperty("java.io.tmpdir")));
        BenchCluster cluster = BenchCluster.withoutNodes(scratch.root())) {
      VirtualNetwork.Host host = cluster.addUnconnectedHost("host");
      run("ip", "-n", host.namespace(), "addr", "add", host.address() + "/32", "dev", "lo");
      List<BenchCluster.NodePlan> nodes = new ArrayList<>();
      for (int i = 0; i < OSDS; i++) {
        Path objects = Files.createDirectories(scratch.resolve("node" + i).resolve("objects"));
        run("mount", "-t", "tmpfs", "-o", "size=790m", "none", objects.toString());
        nodes.add(
            new BenchCluster.NodePlan(
                "node" + i,
                host,
                i == 0 ? "dir,mrc,osd" : "osd",
                List.of("-Dtroupe.osd.reserve=2MiB")));
      }
      cluster.addNodes(nodes);
      cluster.run("mkvol", "large", "--replicas", "1");
      try (BenchCluster.TemporaryMount mount = cluster.mountTemporarily("large")) {
        long free = Files.getFileStore(mount.path()).getUsableSpace();
        long size = fillAndVerify(mount.path().resolve("file"));
        return new TreeMap<>(
            Map.of("df, MiB", (double) (free >> 20), "largest file / df", (double) size / free));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  private static long fillAndVerify(Path path) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    new Random(1).nextBytes(block.array());
    long blocks = 0;
    try (var out = new FileOutputStream(path.toFile())) {
      try {
        for (; ; blocks++) {
          out.write(block.putLong(0, blocks).array());
        }
      } catch (IOException e) {
        if (!String.valueOf(e.getMessage()).contains("No space left")) {
          throw e;
        }
      }
      out.getFD().sync();
    }
    byte[] read = new byte[BLOCK_BYTES];
    try (var in = new DataInputStream(Files.newInputStream(path))) {
      for (long i = 0; i < blocks; i++) {
        in.readFully(read);
        if (!Arrays.equals(read, block.putLong(0, i).array())) {
          throw new IOException("block " + i + " of " + path + " differs from what was written");
        }
      }
    }
    return blocks * BLOCK_BYTES;
  }

  private static void run(String... command) throws IOException, InterruptedException {
    if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
      throw new IOException("'" + String.join(" ", command) + "' failed; this scenario needs root");
    }
  }
}
