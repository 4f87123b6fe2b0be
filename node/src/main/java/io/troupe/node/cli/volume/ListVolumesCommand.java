package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe lsvol}. */
@Command(name = "lsvol", description = "List the volumes.", mixinStandardHelpOptions = true)
public final class ListVolumesCommand implements Callable<Integer> {
  private static final int MAX_CONCURRENT_VOLUMES = 128;

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      List<VolumeRecord> volumes = troupe.await(troupe.admin().volumes());
      Map<VolumeId, Integer> roots = rootReplicas(troupe, volumes);
      ToIntFunction<VolumeRecord> replicas = v -> roots.getOrDefault(v.id(), v.policy().replicas());
      if (json) {
        System.out.println(
            JsonOutput.of(volumes.stream().map(v -> json(v, replicas.applyAsInt(v))).toList()));
      } else {
        System.out.printf(
            "%-24s %-9s %11s %5s %6s %10s  %s%n",
            "VOLUME", "STATE", "OBJECT SIZE", "WIDTH", "COPIES", "PARTITIONS", "MRCS");
        for (VolumeRecord v : volumes) {
          System.out.printf(
              "%-24s %-9s %11s %5d %6d %10d  %s%n",
              v.name(),
              v.state().name().toLowerCase(Locale.ROOT),
              ByteSize.format(v.policy().striping().objectSizeBytes()),
              v.policy().striping().width(),
              replicas.applyAsInt(v),
              v.partitions().size(),
              String.join(" ", v.members().stream().map(NodeId::toString).toList()));
        }
      }
    }
    return 0;
  }

  private static Map<String, Object> json(VolumeRecord volume, int replicas) {
    Map<String, Object> all = new LinkedHashMap<>(JsonOutput.volume(volume));
    all.put("replicas", replicas);
    return all;
  }

  /** Omits the volumes whose root directory cannot be read, so that they are still listed. */
  private static Map<VolumeId, Integer> rootReplicas(
      CliConnection troupe, List<VolumeRecord> volumes) throws InterruptedException {
    Map<VolumeId, Integer> replicas = new ConcurrentHashMap<>();
    Semaphore free = new Semaphore(MAX_CONCURRENT_VOLUMES);
    for (VolumeRecord v : volumes) {
      if (v.state() != VolumeRecord.State.ACTIVE) {
        continue;
      }
      free.acquire();
      var unused =
          troupe
              .admin()
              .rootReplicas(v)
              .whenComplete(
                  (count, failure) -> {
                    if (failure == null) {
                      replicas.put(v.id(), count);
                    } else {
                      System.err.printf(
                          "troupe: cannot read the root of %s; showing its initial replica count%n",
                          v.name());
                    }
                    free.release();
                  });
    }
    free.acquire(MAX_CONCURRENT_VOLUMES);
    return replicas;
  }
}
