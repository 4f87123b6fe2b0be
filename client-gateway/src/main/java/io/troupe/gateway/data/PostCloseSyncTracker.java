package io.troupe.gateway.data;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the background syncs that closes did not wait for, until the data is known to be durable.
 * Also remembers the files that lost such data in a reboot of an OSD's machine, until the loss is
 * reported. Confined to the gateway actor; no I/O.
 */
final class PostCloseSyncTracker {
  /** Beyond this number the oldest losses are dropped, and their next fsync reports no error. */
  static final int MAX_LOST = 10_000;

  /**
   * The pending sync of one file on one OSD.
   *
   * @param boot the boot id of the machine that accepted the data
   * @param number unique for each pending sync
   * @param logId the id of its entry in the {@link UnsyncedLog}
   */
  record PendingSync(long boot, long number, int logId) {}

  /**
   * A sync to send to an OSD.
   *
   * @param file the file to address; the OSD syncs the log that all files share
   * @param files the pending syncs to pass to {@link #onSynced} afterwards
   */
  record SyncRequest(OsdId osd, FileId file, Map<FileId, PendingSync> files) {}

  private final Map<OsdId, Map<FileId, PendingSync>> waiting = new HashMap<>();

  /** The files with unreported losses and the ids of their log entries, oldest first. */
  private final LinkedHashMap<FileId, Integer> lost = new LinkedHashMap<>();

  /** Log entries of the previous process, by inode and id, until their files are reopened. */
  private final Map<Long, Map<Integer, UnsyncedLog.Acknowledged>> inherited = new HashMap<>();

  private UnsyncedLog log = UnsyncedLog.NONE;
  private long number;

  UnsyncedLog log() {
    return log;
  }

  /** Uses that log from now on, and takes over the entries that a dead process has left in it. */
  void attachLog(UnsyncedLog log, VolumeId volume, Set<Long> openInodes) {
    this.log = log;
    Map<Integer, UnsyncedLog.Entry> entries = log.entries();
    entries.forEach(
        (id, entry) -> {
          FileId file = new FileId(volume, entry.inode());
          switch (entry) {
            case UnsyncedLog.Acknowledged a when openInodes.contains(a.inode()) -> {
              inherited.computeIfAbsent(a.inode(), i -> new HashMap<>()).put(id, a);
              return;
            }
            case UnsyncedLog.Acknowledged _ -> addLoss(file); // its close has failed
            case UnsyncedLog.Syncing s -> add(file, s.osd(), s.boot());
            case UnsyncedLog.Lost _ -> addLoss(file);
          }
          log.remove(id);
        });
  }

  /** Gives a reopened file the writes of the dead process, for its next sync to check. */
  void passInherited(long inode, FileWriteState content) {
    Map<Integer, UnsyncedLog.Acknowledged> entries =
        inherited.isEmpty() ? null : inherited.remove(inode);
    if (entries != null) {
      entries.values().forEach(a -> content.acknowledged(a.osd(), a.incarnation()));
      entries.keySet().forEach(log::remove);
    }
  }

  /** Records that an OSD will sync the file's writes in the background. */
  void add(FileId file, OsdId osd, long boot) {
    PendingSync pending =
        new PendingSync(boot, number++, log.add(new UnsyncedLog.Syncing(file.inode(), osd, boot)));
    PendingSync before = waiting.computeIfAbsent(osd, o -> new HashMap<>()).put(file, pending);
    if (before != null) {
      if (isLost(osd, before, boot)) {
        addLoss(file);
      }
      log.remove(before.logId());
    }
  }

  /**
   * A replica set acknowledges only data that a majority has on disk. Its boot id is irrelevant,
   * because another member may send the next reply.
   */
  private static boolean isLost(OsdId osd, PendingSync pending, long boot) {
    return !osd.isSet() && pending.boot() != boot;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /**
   * Returns one request per OSD, covering all pending syncs. Each addresses the newest file, so
   * that one broken replica does not block later attempts.
   */
  List<SyncRequest> syncRequests() {
    List<SyncRequest> syncRequests = new ArrayList<>(waiting.size());
    waiting.forEach(
        (osd, files) -> {
          FileId last =
              Collections.max(
                      files.entrySet(), Comparator.comparingLong(e -> e.getValue().number()))
                  .getKey();
          syncRequests.add(new SyncRequest(osd, last, Map.copyOf(files)));
        });
    return syncRequests;
  }

  /** Returns the requests for one file's pending syncs. */
  List<SyncRequest> syncRequests(FileId file) {
    List<SyncRequest> syncRequests = new ArrayList<>();
    waiting.forEach(
        (osd, files) -> {
          PendingSync pending = files.get(file);
          if (pending != null) {
            syncRequests.add(new SyncRequest(osd, file, Map.of(file, pending)));
          }
        });
    return syncRequests;
  }

  /**
   * Records that an OSD has synced everything that preceded the request.
   *
   * @param requested the files of a {@link SyncRequest}, or the result of {@link #pendingFor}
   * @param boot the current boot id of the OSD's machine
   * @return the number of files that have lost data
   */
  int onSynced(OsdId osd, Map<FileId, PendingSync> requested, long boot) {
    Map<FileId, PendingSync> files = waiting.get(osd);
    if (files == null) {
      return 0; // a concurrent sync has covered them
    }
    int missing = 0;
    for (Map.Entry<FileId, PendingSync> e : requested.entrySet()) {
      if (files.remove(e.getKey(), e.getValue())) {
        if (isLost(osd, e.getValue(), boot)) {
          addLoss(e.getKey());
          missing++;
        }
        log.remove(e.getValue().logId());
      }
    }
    if (files.isEmpty()) {
      waiting.remove(osd);
    }
    return missing;
  }

  /** Returns the file's pending sync on the OSD, if there is one. */
  Map<FileId, PendingSync> pendingFor(FileId file, OsdId osd) {
    PendingSync pending = waiting.getOrDefault(osd, Map.of()).get(file);
    return pending == null ? Map.of() : Map.of(file, pending);
  }

  /** Writes to a file are lost, and its next fsync has to report it. */
  void addLoss(FileId file) {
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
}
