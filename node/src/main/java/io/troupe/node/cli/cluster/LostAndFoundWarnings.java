package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.LostAndFoundDirectory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.osd.paths.InodePathResolver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Gatherers;

/** Warns of the files that MRCs have set aside, until their owners have dealt with them. */
final class LostAndFoundWarnings {
  private static final int PARTITIONS_AT_ONCE = 64;

  /** For all questions together. Then directories are named by their inode numbers. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(5);

  private record Partition(RegisteredVolume volume, PartitionId id) {}

  private final CliConnection troupe;
  private final Deadline deadline = Deadline.after(TIME_LIMIT);
  private final List<String> lines = new ArrayList<>();
  private int unanswered;

  private LostAndFoundWarnings(CliConnection troupe) {
    this.troupe = troupe;
  }

  /** Skips the partitions that lack a majority, which have a warning of their own. */
  static List<String> fetch(CliConnection troupe, ClusterView view) throws InterruptedException {
    if (!ClusterFeature.SAFE_WRITE_BACK.isEnabled(view)) {
      return List.of();
    }
    List<List<Partition>> groups =
        view.volumes().stream()
            .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
            .flatMap(v -> v.partitionIds().stream().map(id -> new Partition(v, id)))
            .filter(p -> hasMajority(view, p))
            .gather(Gatherers.windowFixed(PARTITIONS_AT_ONCE))
            .toList();
    LostAndFoundWarnings warnings = new LostAndFoundWarnings(troupe);
    for (List<Partition> group : groups) {
      warnings.ask(group);
    }
    if (warnings.unanswered > 0) {
      warnings.lines.add(
          "lost+found was not checked in %d metadata partitions, which did not answer in time"
              .formatted(warnings.unanswered));
    }
    return warnings.lines;
  }

  private static boolean hasMajority(ClusterView view, Partition p) {
    List<NodeId> members = p.volume().partitions().get(p.id().number()).members();
    return 2 * members.stream().filter(view::isOnline).count() > members.size();
  }

  private void ask(List<Partition> group) throws InterruptedException {
    if (deadline.hasExpired()) {
      unanswered += group.size();
      return;
    }
    Map<Partition, CompletionStage<List<LostAndFoundDirectory>>> asked = new LinkedHashMap<>();
    group.forEach(p -> asked.put(p, troupe.admin().lostAndFound(p.id())));
    for (var reply : asked.entrySet()) {
      try {
        for (LostAndFoundDirectory directory : troupe.await(reply.getValue())) {
          lines.add(describe(reply.getKey().volume(), directory));
        }
      } catch (FsException e) {
        unanswered++;
      }
    }
  }

  private String describe(RegisteredVolume volume, LostAndFoundDirectory directory)
      throws InterruptedException {
    String place =
        new InodePathResolver(this::findName, volume).pathOf(directory.inode())
                instanceof Result.Ok<String>(String path)
            ? FileNameTextEncoding.quote(path)
            : "lost+found (directory inode " + directory.inode() + ")";
    int count = directory.entries();
    return ("volume %s has %d%s %s of user %s in %s, set aside after a conflict between clients:"
            + " move out what you need, and delete the rest")
        .formatted(
            volume.name(),
            count,
            count < LostAndFoundDirectory.MAX_COUNTED ? "" : " or more",
            count == 1 ? "file" : "files",
            Integer.toUnsignedString(directory.uid()),
            place);
  }

  private Result<InodeNameLookupResult> findName(
      PartitionId partition, long inode, long directory, long cookie) throws InterruptedException {
    try {
      return deadline.hasExpired()
          ? Result.failed(Errno.ETIMEDOUT)
          : Result.ok(troupe.await(troupe.admin().findName(partition, inode, directory, cookie)));
    } catch (FsException e) {
      return Result.failed(e.errno(), e.detail());
    }
  }
}
