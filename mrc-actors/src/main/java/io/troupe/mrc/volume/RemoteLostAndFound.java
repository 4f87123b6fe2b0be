package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.placement.LostAndFoundNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Finds or creates this partition's {@code lost+found.N} in a directory of another partition, for
 * files whose own directory is gone or out of their owner's reach. A failed search starts again
 * when the holder resends its batch.
 */
final class RemoteLostAndFound {
  private static final int MODE = 0755;

  private final int partition;
  private final NamespaceReader namespace;
  private final PartitionRuntimeServices context;

  /** By parent, which is the root of the volume or of an access key. */
  private final Map<Long, Long> found = new HashMap<>();

  private final Set<Long> searching = new HashSet<>();

  RemoteLostAndFound(int partition, NamespaceReader namespace, PartitionRuntimeServices context) {
    this.partition = partition;
    this.namespace = namespace;
    this.context = context;
  }

  /** Returns the directory if it is known, and otherwise starts the search. */
  OptionalLong below(long parent) {
    Long known = found.get(parent);
    if (known != null && namespace.attributes(known) instanceof Result.Ok<Attributes>) {
      return OptionalLong.of(known);
    }
    if (searching.add(parent)) {
      context.<Attributes>ask(
          PartitionId.numberOf(parent),
          r -> new VolumeCommand.GetAttributes(parent, r),
          result -> {
            if (result instanceof Result.Ok<Attributes>(Attributes a)) {
              lookUp(a, 0);
            } else {
              searching.remove(parent);
            }
          });
    }
    return OptionalLong.empty();
  }

  private void lookUp(Attributes parent, int taken) {
    Name name = LostAndFoundNames.alternative(LostAndFoundNames.ofPartition(partition), taken);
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
      if (!LostAndFoundNames.isUsable(a, parent) || PartitionId.numberOf(a.inode()) != partition) {
        lookUp(parent, taken + 1);
        return;
      }
      found.put(parent.inode(), a.inode());
    }
    searching.remove(parent.inode());
  }
}
