package io.troupe.gateway.data;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Holds what has to be reported or checked for files that have no {@link OpenInode}: losses that no
 * program has seen, and the {@link UnsyncedLog} entries of the mount's previous process. Only
 * writes that cannot be replayed are lost. Confined to the gateway actor; no I/O.
 */
final class ClosedFileLossTracker {
  /** Beyond this number the oldest losses are dropped, and their next fsync reports no error. */
  private static final int MAX_LOST = 10_000;

  /** The files with unreported losses and the ids of their log entries, oldest first. */
  private final LinkedHashMap<FileId, Integer> lost = new LinkedHashMap<>();

  /** Log entries of the previous process, by inode and id, until their files are reopened. */
  private final Map<Long, Map<Integer, UnsyncedLog.Entry>> inherited = new LinkedHashMap<>();

  private UnsyncedLog log = UnsyncedLog.NONE;
  private boolean failsVolumeSync;

  UnsyncedLog log() {
    return log;
  }

  /** Uses that log from now on, and takes over the entries that a dead process has left in it. */
  void attachLog(UnsyncedLog log, VolumeId volume, Set<Long> openInodes) {
    this.log = log;
    log.entries()
        .forEach(
            (id, entry) -> {
              boolean isLost =
                  switch (entry) {
                    // The close of a file with such writes has failed.
                    case UnsyncedLog.Acknowledged a -> !openInodes.contains(a.inode());
                    case UnsyncedLog.Syncing _, UnsyncedLog.ReportedSize _ -> false;
                    case UnsyncedLog.Lost _ -> true;
                  };
              if (isLost) {
                addLoss(new FileId(volume, entry.inode()), true);
                log.remove(id);
              } else {
                inherited.computeIfAbsent(entry.inode(), i -> new HashMap<>()).put(id, entry);
              }
            });
  }

  /** The files with writes of the dead process that a sync has to check. */
  List<Long> inheritedInodes() {
    return List.copyOf(inherited.keySet());
  }

  /** Gives a reopened file the writes of the dead process, for its next sync to check. */
  void passInherited(OpenInode open) {
    long inode = open.file().inode();
    for (UnsyncedLog.Entry entry : inherited.getOrDefault(inode, Map.of()).values()) {
      if (entry instanceof UnsyncedLog.Acknowledged a) {
        open.content().acknowledged(a.osd(), a.incarnation());
      } else if (entry instanceof UnsyncedLog.Syncing s && !s.osd().isSet()) {
        open.flushes().inheritPendingSync(s.osd(), s.boot());
      } else if (entry instanceof UnsyncedLog.ReportedSize r) {
        open.inheritReport(r);
      }
    }
    dropInherited(inode);
  }

  void dropInherited(long inode) {
    Map<Integer, UnsyncedLog.Entry> entries = inherited.remove(inode);
    if (entries != null) {
      entries.keySet().forEach(log::remove);
    }
  }

  /**
   * Writes to a file are lost, and its next fsync has to report it.
   *
   * @param isNewToVolume whether the next sync of the volume has to report it too
   */
  void addLoss(FileId file, boolean isNewToVolume) {
    failsVolumeSync |= isNewToVolume;
    lost.computeIfAbsent(file, f -> log.add(new UnsyncedLog.Lost(f.inode())));
    if (lost.size() > MAX_LOST) {
      log.remove(lost.pollFirstEntry().getValue());
    }
  }

  boolean hasLoss(FileId file) {
    return lost.containsKey(file);
  }

  /** Whether any file has an unreported loss. */
  boolean hasLosses() {
    return !lost.isEmpty();
  }

  /** Returns and clears whether the file has an unreported loss. The caller reports it. */
  boolean takeLoss(FileId file) {
    Integer logId = lost.remove(file);
    if (logId != null) {
      log.remove(logId);
    }
    return logId != null;
  }

  /** Returns and clears whether there is a loss that no sync of the volume has reported. */
  boolean takeVolumeLoss() {
    boolean fails = failsVolumeSync && hasLosses();
    failsVolumeSync = false;
    return fails;
  }
}
