package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.placement.LostAndFoundNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds or creates this partition's {@code lost+found.N} in a directory of another partition, for
 * files whose own directory is gone or out of their owner's reach. A failed search starts again
 * when the holder resends its batch.
 */
final class RemoteLostAndFound {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteLostAndFound.class);
  private static final int MODE = 0755;

  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final PartitionRuntimeServices context;
  private final IntSupplier clusterProtocol;

  /** By parent, which is the root of the volume or of an access key. */
  private final Map<Long, Long> found = new HashMap<>();

  private final Set<Long> searching = new HashSet<>();
  private final Set<Long> removed = new HashSet<>();
  private final Set<Long> warned = new HashSet<>();

  RemoteLostAndFound(
      PartitionId partition,
      NamespaceReader namespace,
      PartitionRuntimeServices context,
      IntSupplier clusterProtocol) {
    this.partition = partition;
    this.namespace = namespace;
    this.context = context;
    this.clusterProtocol = clusterProtocol;
  }

  /** See {@link io.troupe.mrc.namespace.WriteBackClientContext#lostAndFoundBelow}. */
  Result<Long> below(long parent) {
    Long known = found.get(parent);
    if (known != null && namespace.attributes(known) instanceof Result.Ok<Attributes>) {
      return Result.ok(known);
    }
    if (removed.contains(parent)) {
      return Result.failed(Errno.ENOENT, "the directory of the client's key was removed");
    }
    if (!ClusterFeature.SAFE_WRITE_BACK.isEnabled(clusterProtocol.getAsInt())) {
      // An older MRC ignores the name when it places the directory, so the search might not end.
      warn(parent, "some nodes run an older release; finish the upgrade");
    } else if (searching.add(parent)) {
      context.<Attributes>ask(
          PartitionId.numberOf(parent),
          r -> new VolumeCommand.GetAttributes(parent, r),
          result -> onParent(parent, result));
    }
    return Result.failed(Errno.EBUSY, "lost+found is being created");
  }

  private void onParent(long parent, Result<Attributes> result) {
    switch (result) {
      case Result.Ok<Attributes>(Attributes a) -> lookUp(a, 0);
      case Result.Failed<Attributes> f -> {
        searching.remove(parent);
        if (f.errno() == Errno.ENOENT && parent != FileId.ROOT_INODE) {
          removed.add(parent);
        }
      }
    }
  }

  private void warn(long parent, String cause) {
    if (warned.add(parent)) {
      LOG.warn(
          "partition={} directory={} event=lost-and-found-unavailable detail=\"{}\"",
          partition,
          parent,
          cause);
    }
  }

  private void lookUp(Attributes parent, int taken) {
    Name name =
        LostAndFoundNames.alternative(LostAndFoundNames.ofPartition(partition.number()), taken);
    Caller owner = new Caller(parent.uid(), parent.gid());
    int home = PartitionId.numberOf(parent.inode());
    context.<Attributes>ask(
        home,
        r -> new VolumeCommand.Lookup(parent.inode(), name, r),
        existing -> {
          if (existing instanceof Result.Failed<Attributes> f && f.errno() == Errno.ENOENT) {
            context.<Attributes>ask(
                home,
                r -> new VolumeCommand.MakeDirectory(parent.inode(), name, MODE, owner, r),
                made -> onReply(parent, taken, made));
          } else {
            onReply(parent, taken, existing);
          }
        });
  }

  private void onReply(Attributes parent, int taken, Result<Attributes> result) {
    if (result instanceof Result.Ok<Attributes>(Attributes a)) {
      if (!LostAndFoundNames.isUsable(a, parent)
          || PartitionId.numberOf(a.inode()) != partition.number()) {
        lookUp(parent, taken + 1);
        return;
      }
      found.put(parent.inode(), a.inode());
      warned.remove(parent.inode());
    } else if (result instanceof Result.Failed<Attributes> f
        && (f.errno() == Errno.EDQUOT || f.errno() == Errno.ENOSPC)) {
      warn(parent.inode(), "mkdir failed with " + f.errno() + "; free space or raise the quota");
    }
    searching.remove(parent.inode());
  }
}
