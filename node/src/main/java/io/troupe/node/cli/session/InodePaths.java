package io.troupe.node.cli.session;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.osd.paths.InodePathResolver;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Finds the paths of inodes. Each search scans the volume's names, so all share one time limit. */
public final class InodePaths {
  private static final Duration TIME_LIMIT = Duration.ofSeconds(10);

  private final CliConnection troupe;
  private final InodePathResolver resolver;
  private final Deadline deadline = Deadline.after(TIME_LIMIT);
  private final Map<Long, Optional<String>> known = new HashMap<>();

  public InodePaths(CliConnection troupe, RegisteredVolume volume) {
    this.troupe = troupe;
    this.resolver = new InodePathResolver(this::findName, volume);
  }

  /** Returns empty for an unlinked file, and after the time limit. */
  public Optional<String> of(long inode) throws InterruptedException {
    if (!known.containsKey(inode)) {
      known.put(
          inode,
          resolver.pathOf(inode) instanceof Result.Ok<String>(String found)
              ? Optional.of(found)
              : Optional.empty());
    }
    return known.getOrDefault(inode, Optional.empty());
  }

  private Result<InodeNameLookupResult> findName(
      PartitionId partition, long inode, long directory, long cookie) throws InterruptedException {
    if (deadline.hasExpired()) {
      return Result.failed(Errno.ETIMEDOUT);
    }
    try {
      return Result.ok(troupe.await(troupe.admin().findName(partition, inode, directory, cookie)));
    } catch (FsException e) {
      return Result.failed(e.errno(), e.detail());
    }
  }
}
