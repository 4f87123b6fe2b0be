package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.TrailingColumn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
      List<RegisteredVolume> volumes = troupe.await(troupe.admin().clusterView()).volumes();
      Map<VolumeId, Redundancy> roots = rootRedundancies(troupe, volumes);
      Function<RegisteredVolume, Redundancy> redundancy =
          v -> roots.getOrDefault(v.id(), new Redundancy(v.policy().replicas()));
      Optional<ClusterPolicies> policies = policies(troupe);
      if (json) {
        System.out.println(
            JsonOutput.of(
                volumes.stream()
                    .map(v -> json(v, redundancy.apply(v), policies.map(p -> p.volume(v.id()))))
                    .toList()));
      } else {
        List<String> lines = new ArrayList<>();
        lines.add(
            String.format(
                "%-24s %-9s %11s %5s %6s %10s  %s",
                "VOLUME", "STATE", "OBJECT SIZE", "WIDTH", "COPIES", "PARTITIONS", "MRCS"));
        for (RegisteredVolume v : volumes) {
          lines.add(
              String.format(
                  "%-24s %-9s %11s %5d %6s %10d  %s",
                  v.name(),
                  v.state().name().toLowerCase(Locale.ROOT),
                  ByteSize.format(v.policy().striping().objectSizeBytes()),
                  v.policy().striping().width(),
                  copiesColumn(redundancy.apply(v)),
                  v.partitions().size(),
                  String.join(" ", v.members().stream().map(NodeId::toString).toList())));
        }
        System.out.print(
            TrailingColumn.append(
                lines,
                "POLICIES",
                volumes.stream()
                    .map(v -> policies.map(p -> policiesColumn(p.volume(v.id()))).orElse(""))
                    .toList()));
      }
    }
    return 0;
  }

  /** Returns empty for a restricted key, which may list volumes but not their policies. */
  private static Optional<ClusterPolicies> policies(CliConnection troupe)
      throws InterruptedException {
    try {
      return Optional.of(troupe.await(troupe.admin().policies()));
    } catch (FsException e) {
      if (e.errno() == Errno.EACCES) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static String copiesColumn(Redundancy redundancy) {
    return redundancy
        .code()
        .map(ErasureCode::toString)
        .orElse(Integer.toString(redundancy.copies()));
  }

  private static String policiesColumn(VolumePolicyNames names) {
    return Stream.concat(
            Stream.of(names.sites())
                .filter(sites -> !sites.isEmpty())
                .map(sites -> "sites=" + sites),
            VolumePolicyNames.KINDS.stream()
                .filter(kind -> !names.of(kind).isEmpty())
                .map(kind -> kind.label() + "=" + names.of(kind)))
        .collect(Collectors.joining(" "));
  }

  private static Map<String, Object> json(
      RegisteredVolume volume, Redundancy redundancy, Optional<VolumePolicyNames> policies) {
    Map<String, Object> all = new LinkedHashMap<>(JsonOutput.volume(volume));
    JsonOutput.putRedundancy(all, redundancy);
    if (policies.isEmpty()) {
      return all;
    }
    VolumePolicyNames names = policies.get();
    all.put(
        "placement",
        VolumePolicyOptions.displayName(PolicyKind.PLACEMENT, names.of(PolicyKind.PLACEMENT)));
    all.put("sites", names.sites().names());
    all.put(
        "replicaSelection",
        VolumePolicyOptions.displayName(PolicyKind.REPLICA_SELECTION, names.replicaSelection()));
    all.put(
        "authorization",
        VolumePolicyOptions.displayName(PolicyKind.AUTHORIZATION, names.authorization()));
    return all;
  }

  /** Omits the volumes whose root directory cannot be read, so that they are still listed. */
  private static Map<VolumeId, Redundancy> rootRedundancies(
      CliConnection troupe, List<RegisteredVolume> volumes) throws InterruptedException {
    Map<VolumeId, Redundancy> replicas = new ConcurrentHashMap<>();
    Semaphore free = new Semaphore(MAX_CONCURRENT_VOLUMES);
    for (RegisteredVolume v : volumes) {
      if (v.state() != VolumeRecord.State.ACTIVE) {
        continue;
      }
      free.acquire();
      var unused =
          troupe
              .admin()
              .rootRedundancy(v.toPublic())
              .whenComplete(
                  (redundancy, failure) -> {
                    if (failure == null) {
                      replicas.put(v.id(), redundancy);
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
