package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Name;
import io.troupe.mrc.volume.MountCallHistory;
import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks the guarantees that the programs of a {@link ClusterSim} have received, and which faults
 * waive them. A fault puts unsynced changes <em>at risk</em>: reads may miss them. An fsync that
 * succeeds afterwards makes them binding again, so it has to fail if they are lost. No fault waives
 * a change that an fsync has covered. See {@code docs/limits.md}.
 */
final class ConsistencyModel {
  final MountCallHistory names;

  /** The owner of the first shared file, as the value of unit 0. */
  final FileHistoryChecker owner;

  /** The creation of each small file, in the order of their names. */
  final List<SmallFile> smallFiles = new ArrayList<>();

  /** Files whose attributes may lack synced appends. Reads must still return those appends. */
  final Set<Long> mayShowOldSize = new HashSet<>();

  /** Runs whenever a fault may lose changes that were acknowledged but not synced. */
  Runnable onDataAtRisk = () -> {};

  private final SimEventLoop events;
  private final Map<Long, FileHistoryChecker> contents = new LinkedHashMap<>();
  private final List<FileHistoryChecker> metadata = new ArrayList<>();
  private boolean hasBeenUnreachable;
  private boolean mayLoseOpens;
  private boolean mayWritesFail;

  /** A file that is created once, under a name of its own, and never removed. */
  record SmallFile(
      Name name, long inode, FileHistoryChecker existence, FileHistoryChecker.Change creation) {}

  ConsistencyModel(SimEventLoop events) {
    this.events = events;
    this.names = new MountCallHistory(events::moment);
    this.owner = newMetadata();
  }

  private FileHistoryChecker newMetadata() {
    metadata.add(new FileHistoryChecker(events::moment, false));
    return metadata.getLast();
  }

  FileHistoryChecker content(long inode) {
    return contents.computeIfAbsent(inode, i -> new FileHistoryChecker(events::moment, false));
  }

  private Stream<FileHistoryChecker> all() {
    return Stream.concat(contents.values().stream(), metadata.stream());
  }

  /** Records the start of a create; {@link #created} follows if it succeeds. */
  SmallFile creating(SimMount mount, Name name) {
    FileHistoryChecker existence = newMetadata();
    return new SmallFile(name, 0, existence, existence.write(mount.number, 0, 1));
  }

  void created(SmallFile file, long inode) {
    assertThat(smallFiles).as("files with inode %d", inode).noneMatch(f -> f.inode() == inode);
    file.existence().ended(file.creation(), true);
    smallFiles.add(new SmallFile(file.name(), inode, file.existence(), file.creation()));
  }

  /** An fsync of a file that began at that moment has succeeded. */
  void synced(SimMount mount, long inode, long began) {
    FileHistoryChecker content = content(inode);
    content.tick();
    content.synced(mount.number, began);
    content.syncedClosed(began);
    for (SmallFile file : smallFiles) {
      if (file.inode() == inode) {
        file.existence().tick();
        file.existence().synced(mount.number, began);
      }
    }
  }

  /** An fsync of the directory of the small files has succeeded. It reports no earlier loss. */
  void syncedDirectory(SimMount mount, long began) {
    for (SmallFile file : smallFiles) {
      if (!file.creation().atRisk) {
        file.existence().tick();
        file.existence().synced(mount.number, began);
      }
    }
  }

  // ---- faults

  /** Whether the MRC may have deleted a file that is open but has no name. */
  boolean mayLoseOpens() {
    return mayLoseOpens;
  }

  /** Whether a file was never synced and may have ceased to exist. */
  boolean mayBeGone(long inode) {
    return smallFiles.stream()
        .anyMatch(f -> f.inode() == inode && f.creation().atRisk && !f.creation().isDurable());
  }

  void osdLostData() {
    onDataAtRisk.run();
    contents.values().forEach(FileHistoryChecker::markAllAtRisk);
  }

  void metadataRolledBack() {
    onDataAtRisk.run();
    mayLoseOpens = true;
    names.freeze();
    all().forEach(FileHistoryChecker::rolledBack);
  }

  /**
   * The mount's delegation lease has expired: others may miss its writes, but not its metadata
   * changes.
   */
  void leaseExpired(SimMount mount) {
    onDataAtRisk.run();
    mayLoseOpens = true;
    contents.values().forEach(fileHistoryChecker -> fileHistoryChecker.markAtRisk(mount.number));
  }

  /** The mount has lost its exclusive delegations, and with them its backlog. */
  void evicted(SimMount mount) {
    onDataAtRisk.run();
    mayLoseOpens = true;
    if (mount.hasBacklog()) {
      names.freeze();
    }
    all().forEach(fileHistoryChecker -> fileHistoryChecker.markAtRisk(mount.number));
  }

  void machineDied(SimMount mount) {
    evicted(mount);
    all().forEach(fileHistoryChecker -> fileHistoryChecker.orphan(mount.number));
  }

  /**
   * The process of a mount has died, and another will take over.
   *
   * @param mayMissLease the successor tries once to send the buffered writes before other clients
   *     may proceed, and that attempt may fail
   */
  void processDied(SimMount mount, boolean mayMissLease) {
    mountUnreachable();
    if (mayMissLease) {
      onDataAtRisk.run();
      contents.values().forEach(content -> content.markAtRisk(mount.number));
    }
  }

  /** A disk refuses writes, or a server has a long outage: buffered writes may fail from now on. */
  void writesMayFail() {
    mayWritesFail = true;
    osdLostData();
  }

  boolean mayWritesFail() {
    return mayWritesFail;
  }

  void mountUnreachable() {
    hasBeenUnreachable = true;
  }

  /** The MRC has stopped waiting for a client to claim its opens. */
  void opensExpired() {
    mayLoseOpens |= hasBeenUnreachable;
  }
}
