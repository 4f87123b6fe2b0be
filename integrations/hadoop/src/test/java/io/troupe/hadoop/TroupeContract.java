package io.troupe.hadoop;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.AbstractFSContract;
import org.apache.hadoop.util.ShutdownHookManager;

/** What Hadoop's contract tests may expect, on a node that runs until this JVM ends. */
final class TroupeContract extends AbstractFSContract {
  static final URI VOLUME = URI.create("troupe://home");

  private static final String NODE = startNode();

  TroupeContract(Configuration conf) {
    super(conf);
    conf.set("fs.troupe.nodes", NODE);
    conf.set("fs.AbstractFileSystem.troupe.impl", TroupeAbstractFileSystem.class.getName());
    for (String property :
        List.of(
            "is-case-sensitive",
            "supports-append",
            "supports-atomic-rename",
            "supports-block-locality",
            "supports-seek",
            "rejects-seek-past-eof",
            "supports-strict-exceptions",
            "supports-unix-permissions",
            "supports-settimes",
            "supports-getfilestatus",
            "supports-file-reference",
            "supports-positioned-readable",
            "supports-hflush",
            "supports-hsync",
            "metadata_updated_on_hsync",
            "rename-returns-false-if-dest-exists",
            "rename-returns-false-if-source-missing")) {
      conf.setBoolean("fs.contract." + property, true);
    }
  }

  private static String startNode() {
    try {
      var data = Files.createTempDirectory(Paths.get("target"), "node");
      var log = data.resolve("log");
      List<String> command =
          List.of(
              System.getProperty("java.home") + "/bin/java",
              "-Xmx512m",
              "-XX:TieredStopAtLevel=1",
              "--sun-misc-unsafe-memory-access=allow",
              "-jar",
              System.getProperty("troupe.test.jar"),
              "node",
              "--roles=dir,mrc,osd",
              "--host=127.0.0.1",
              "--port=0",
              "--data=" + data.resolve("data"),
              "-Dtroupe.security=none");
      Process node =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      // Hadoop's own hook closes the file systems first, which needs the node.
      ShutdownHookManager.get()
          .addShutdownHook(node::destroy, FileSystem.SHUTDOWN_HOOK_PRIORITY - 1);
      TestConditionPoller.holds(
          "the node runs",
          Duration.ofMinutes(3),
          () -> Files.readString(log).contains("is running"));
      String address = Files.readString(log).replaceFirst("(?s).*is running .*? on (\\S+).*", "$1");
      try (TroupeClient client = TroupeClient.connect(address)) {
        client
            .createVolume(VOLUME.getHost(), new StripingPolicy(1 << 20, 1))
            .toCompletableFuture()
            .join();
      }
      return address;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String getScheme() {
    return VOLUME.getScheme();
  }

  @Override
  public FileSystem getTestFileSystem() throws IOException {
    return FileSystem.get(VOLUME, getConf());
  }

  @Override
  public Path getTestPath() {
    return new Path("/test");
  }
}
