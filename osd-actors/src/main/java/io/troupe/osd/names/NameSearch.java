package io.troupe.osd.names;

import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.NameFound;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Finds out by which path a file can be reached. No record of a file says so, since it may have
 * several names: MRCs look through those of a partition, a step at a time.
 */
public final class NameSearch {
  /** Deeper ones are told from there on. */
  private static final int MOST_DIRECTORIES = 100;

  /**
   * So many times as long as an answer took the MRC is left to others: a partition may have a
   * billion names, and nobody waits for this one.
   */
  private static final int REST = 4;

  /** Whom it asks. */
  public interface Mrcs {
    Result<NameFound> findName(PartitionId partition, long inode, long directory, long cookie)
        throws InterruptedException;
  }

  private static final NameFound START = new NameFound(Optional.empty(), 0, 0, false);

  private final Mrcs mrcs;
  private final VolumeRecord volume;

  public NameSearch(Mrcs mrcs, VolumeRecord volume) {
    this.mrcs = mrcs;
    this.volume = volume;
  }

  /** From the volume's root; ENOENT where the file has no name. */
  public Result<String> pathOf(long inode) throws InterruptedException {
    String path = "";
    long at = inode;
    for (int i = 0; i < MOST_DIRECTORIES && at != FileId.ROOT_INODE; i++) {
      switch (nameOf(at)) {
        case Result.Failed<NameFound> f -> {
          return f.as();
        }
        case Result.Ok<NameFound>(NameFound found) -> {
          path = "/" + found.name().orElseThrow() + path;
          at = found.directory();
        }
      }
    }
    return Result.ok(at == FileId.ROOT_INODE ? path : "…" + path);
  }

  private Result<NameFound> nameOf(long inode) throws InterruptedException {
    for (PartitionId first : partitions(inode)) {
      PartitionId partition = first;
      NameFound at = START;
      while (!at.isLast()) {
        long begun = System.nanoTime();
        Result<NameFound> answer = mrcs.findName(partition, inode, at.directory(), at.cookie());
        if (!(answer instanceof Result.Ok<NameFound>(NameFound found))
            || found.name().isPresent()) {
          return answer;
        }
        TimeUnit.NANOSECONDS.sleep(REST * (System.nanoTime() - begun));
        at = found;
        partition = PartitionId.ofInode(volume.id(), at.directory());
      }
    }
    return Result.failed(Errno.ENOENT, "inode " + inode + " has no name");
  }

  /** Its own first: most files are in the partition of their directory. */
  private List<PartitionId> partitions(long inode) {
    List<PartitionId> all = new ArrayList<>(volume.partitionIds());
    PartitionId own = PartitionId.ofInode(volume.id(), inode);
    all.remove(own);
    all.addFirst(own);
    return all;
  }
}
