package io.troupe.osd.paths;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.InodeNameLookupResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Finds a path to an inode. A file can have several names and its record stores none, so the MRCs
 * scan their partitions' entries in steps.
 */
public final class InodePathResolver {
  /** A deeper path is reported without its leading components. */
  private static final int MAX_DEPTH = 100;

  /**
   * The pause after each step, as a multiple of its duration. A partition may have a billion names,
   * and the search is not urgent.
   */
  private static final int PAUSE_FACTOR = 4;

  /** Runs one step of the scan at an MRC. */
  public interface NameLookup {
    Result<InodeNameLookupResult> findName(
        PartitionId partition, long inode, long directory, long cookie) throws InterruptedException;
  }

  private static final InodeNameLookupResult START =
      new InodeNameLookupResult(Optional.empty(), 0, 0, false);

  private final NameLookup nameLookup;
  private final RegisteredVolume volume;

  public InodePathResolver(NameLookup nameLookup, RegisteredVolume volume) {
    this.nameLookup = nameLookup;
    this.volume = volume;
  }

  /** Returns the path from the volume's root, or ENOENT if the file has no name. */
  public Result<String> pathOf(long inode) throws InterruptedException {
    String path = "";
    long at = inode;
    for (int i = 0; i < MAX_DEPTH && at != FileId.ROOT_INODE; i++) {
      switch (nameOf(at)) {
        case Result.Failed<InodeNameLookupResult> f -> {
          return f.as();
        }
        case Result.Ok<InodeNameLookupResult>(InodeNameLookupResult found) -> {
          path = "/" + found.name().orElseThrow() + path;
          at = found.directory();
        }
      }
    }
    return Result.ok(at == FileId.ROOT_INODE ? path : "…" + path);
  }

  private Result<InodeNameLookupResult> nameOf(long inode) throws InterruptedException {
    for (PartitionId first : partitions(inode)) {
      PartitionId partition = first;
      InodeNameLookupResult at = START;
      while (!at.isLast()) {
        long startNanos = System.nanoTime();
        Result<InodeNameLookupResult> answer =
            nameLookup.findName(partition, inode, at.directory(), at.cookie());
        if (!(answer instanceof Result.Ok<InodeNameLookupResult>(InodeNameLookupResult found))
            || found.name().isPresent()) {
          return answer;
        }
        TimeUnit.NANOSECONDS.sleep(PAUSE_FACTOR * (System.nanoTime() - startNanos));
        at = found;
        partition = PartitionId.ofInode(volume.id(), at.directory());
      }
    }
    return Result.failed(Errno.ENOENT, "inode " + inode + " has no directory entry");
  }

  /**
   * Lists the inode's own partition first, because most files are in their directory's partition.
   */
  private List<PartitionId> partitions(long inode) {
    List<PartitionId> all = new ArrayList<>(volume.partitionIds());
    PartitionId own = PartitionId.ofInode(volume.id(), inode);
    all.remove(own);
    all.addFirst(own);
    return all;
  }
}
