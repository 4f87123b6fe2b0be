package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** Builds the text that {@code troupe info} prints for an inode. */
record InodeInfoFormatter(ClusterRpcClient cluster, MetadataRpcClient mrc, VolumeId volume) {
  private static final int SHOWN_OBJECTS = 16;
  private static final int SHOWN_NODES = 7;

  CompletionStage<Result<String>> describe(long inode) {
    CompletionStage<Result<AttributesAndLayout>> s =
        mrc.read(PartitionId.ofInode(volume, inode), r -> new VolumeCommand.Describe(inode, r));
    return then(s, d -> text(d, new StringBuilder(), this::osdLine));
  }

  /** Omits the objects on each OSD, which OSDs count only for live files. */
  CompletionStage<Result<String>> describeInSnapshot(AttributesAndLayout d, String snapshot) {
    StringBuilder out = new StringBuilder();
    line(out, "snapshot", snapshot);
    return text(
        d,
        out,
        (file, osd) -> CompletableFuture.completedFuture("  %s%n".formatted(location(osd))));
  }

  static String describeSnapshotsDirectory(long directory) {
    StringBuilder out = new StringBuilder();
    line(out, "type", "snapshots of directory inode " + directory);
    return out.toString();
  }

  private CompletionStage<Result<String>> text(
      AttributesAndLayout d,
      StringBuilder out,
      BiFunction<FileId, OsdId, CompletionStage<String>> osdLine) {
    Attributes a = d.attributes();
    line(out, "inode", Long.toString(a.inode()));
    line(out, "type", a.type().name().toLowerCase(java.util.Locale.ROOT).replace('_', ' '));
    line(out, "size", a.sizeBytes() + " bytes");
    if (d.newFileCode() > 0) {
      line(
          out,
          "code",
          new Redundancy(d.newFileCode()).code().orElseThrow()
              + " for new files in this directory");
    } else if (d.newFileReplicas() > 0) {
      line(out, "replicas", d.newFileReplicas() + " for new files in this directory");
    }
    if (a.isDirectory()) { // subcommands that are given a mounted path connect to these
      line(
          out,
          "nodes",
          cluster.view().services().stream()
              .filter(s -> s.record().roles().contains(Role.DIR))
              .sorted(Comparator.comparing(s -> !s.online()))
              .limit(SHOWN_NODES)
              .map(s -> s.record().address())
              .collect(Collectors.joining(",")));
    }
    if (d.xlocs().isEmpty()) {
      return ok(out.toString());
    }
    ReplicaLocationList xlocs = d.xlocs().get();
    line(out, "epoch", a.truncateEpoch() + (d.truncatePending() ? " (truncate pending)" : ""));
    line(out, "view", Integer.toString(xlocs.version()));
    List<CompletableFuture<String>> parts = new ArrayList<>();
    if (xlocs.isSpread()) {
      line(out, "spans", xlocs.spans().size() + ", up to byte " + xlocs.placedBytes());
    }
    long width = xlocs.osds().stream().map(OsdId::store).distinct().count();
    String columns = xlocs.osds().getFirst().isSet() ? "replica sets" : "OSDs";
    line(
        out,
        "objects",
        "of %d bytes, %s"
            .formatted(
                xlocs.striping().objectSizeBytes(),
                width == 1 ? "not striped" : "striped over " + width + " " + columns));
    xlocs.osds().stream()
        .filter(OsdId::isSet)
        .flatMap(osd -> ReplicaSet.codeOf(osd.set()).stream())
        .distinct()
        .forEach(
            code ->
                line(
                    out,
                    "code",
                    code
                        + "; the set's OSDs hold the index and new data, and shards may be on any OSD"));
    for (OsdId osd : xlocs.osds()) {
      parts.add(osdLine.apply(new FileId(volume, a.inode()), osd).toCompletableFuture());
    }
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              parts.forEach(p -> out.append(p.join()));
              return Result.ok(out.toString());
            });
  }

  private CompletionStage<String> osdLine(FileId file, OsdId osd) {
    CompletionStage<Result<ReplicaObjectSummary>> s =
        cluster.askReplica(osd, file, ReplicaCommand.Describe::new);
    return s.thenApply(
        result ->
            "  %s  %s%n"
                .formatted(
                    location(osd),
                    switch (result) {
                      case Result.Ok<ReplicaObjectSummary>(ReplicaObjectSummary r) -> objects(r);
                      case Result.Failed<ReplicaObjectSummary> f -> f.detail();
                    }));
  }

  private String location(OsdId osd) {
    return osd.isSet()
        ? members(osd)
        : "osd " + osd.store() + "  " + nodeStatus(osd.store().node());
  }

  /** Lists the members of a replica set. */
  private String members(OsdId set) {
    return "set %d of OSDs  %s"
        .formatted(
            set.set(),
            cluster.view().set(set.set()).stream()
                .flatMap(s -> s.keepers().members().stream())
                .map(this::nodeStatus)
                .collect(Collectors.joining(", ")));
  }

  private String nodeStatus(NodeId node) {
    return cluster
        .view()
        .service(node)
        .map(s -> s.record().address() + (s.online() ? " online" : " offline"))
        .orElse("not registered");
  }

  private static String objects(ReplicaObjectSummary r) {
    String shown =
        r.firstObjects().stream()
            .limit(SHOWN_OBJECTS)
            .map(String::valueOf)
            .collect(Collectors.joining(" "));
    return "%d objects, %d bytes allocated: %s%s"
        .formatted(r.objects(), r.allocatedBytes(), shown, r.objects() > SHOWN_OBJECTS ? " …" : "");
  }

  private static void line(StringBuilder out, String key, String value) {
    out.append("%-10s %s%n".formatted(key, value));
  }
}
