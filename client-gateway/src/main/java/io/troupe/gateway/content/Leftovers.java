package io.troupe.gateway.content;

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
import java.util.concurrent.ConcurrentHashMap;

/**
 * What closes have left to OSDs to have on their disks soon, until it is known to be there; and the
 * files of which an OSD's machine has lost some of it, until somebody is told. Thread-safe; no I/O.
 */
final class Leftovers {
  /** The oldest ones are forgotten, and their next fsync tells nothing. */
  static final int MAX_LOST = 10_000;

  /**
   * One file's on one OSD.
   *
   * @param boot of the machine that took it over
   * @param number another one for each time
   * @param logId of its entry in the {@link UnsyncedLog}
   */
  record Left(long boot, long number, int logId) {}

  /**
   * An OSD is to sync.
   *
   * @param file stands for all: an OSD syncs the log of all of them
   * @param files of which {@link #synced} is to hear then
   */
  record Question(OsdId osd, FileId file, Map<FileId, Left> files) {}

  private final Map<OsdId, Map<FileId, Left>> waiting = new HashMap<>();

  /** With the ids of their log entries, oldest first. */
  private final LinkedHashMap<FileId, Integer> lost = new LinkedHashMap<>();

  /** Log entries of the previous process, by inode and id, until their files are reopened. */
  private final Map<Long, Map<Integer, UnsyncedLog.Acknowledged>> inherited =
      new ConcurrentHashMap<>();

  private volatile UnsyncedLog log = UnsyncedLog.NONE;
  private long number;

  UnsyncedLog log() {
    return log;
  }

  /** Uses that log from now on, and takes over the entries that a dead process has left in it. */
  synchronized void logIn(UnsyncedLog log, VolumeId volume, Set<Long> openInodes) {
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
  void passInherited(long inode, KnownContent content) {
    Map<Integer, UnsyncedLog.Acknowledged> entries =
        inherited.isEmpty() ? null : inherited.remove(inode);
    if (entries != null) {
      entries.values().forEach(a -> content.acknowledged(a.osd(), a.incarnation()));
      entries.keySet().forEach(log::remove);
    }
  }

  /** An OSD has taken over what was written to the file. */
  synchronized void add(FileId file, OsdId osd, long boot) {
    Left left = new Left(boot, number++, log.add(new UnsyncedLog.Syncing(file.inode(), osd, boot)));
    Left before = waiting.computeIfAbsent(osd, o -> new HashMap<>()).put(file, left);
    if (before != null) {
      if (isLost(osd, before, boot)) {
        addLoss(file);
      }
      log.remove(before.logId());
    }
  }

  /**
   * A set of OSDs takes over only what a majority has on disk. Another member may answer the next
   * time, and its machine says nothing of the one before.
   */
  private static boolean isLost(OsdId osd, Left left, long boot) {
    return !osd.isSet() && left.boot() != boot;
  }

  synchronized boolean isEmpty() {
    return waiting.isEmpty();
  }

  /**
   * By which all of it comes to the disks. It is the last file each time, so that another is asked
   * for the next time when its replica is broken.
   */
  synchronized List<Question> questions() {
    List<Question> questions = new ArrayList<>(waiting.size());
    waiting.forEach(
        (osd, files) -> {
          FileId last =
              Collections.max(
                      files.entrySet(), Comparator.comparingLong(e -> e.getValue().number()))
                  .getKey();
          questions.add(new Question(osd, last, Map.copyOf(files)));
        });
    return questions;
  }

  /** The same of one file alone. */
  synchronized List<Question> questions(FileId file) {
    List<Question> questions = new ArrayList<>();
    waiting.forEach(
        (osd, files) -> {
          Left left = files.get(file);
          if (left != null) {
            questions.add(new Question(osd, file, Map.of(file, left)));
          }
        });
    return questions;
  }

  /**
   * An OSD has synced all that it had when it was asked.
   *
   * @param asked what a {@link Question} had, or {@link #of}
   * @param boot of its machine now
   * @return how many files have lost something
   */
  synchronized int synced(OsdId osd, Map<FileId, Left> asked, long boot) {
    Map<FileId, Left> files = waiting.get(osd);
    if (files == null) {
      return 0; // others have asked, too
    }
    int missing = 0;
    for (Map.Entry<FileId, Left> e : asked.entrySet()) {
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

  /** Of a file that an fsync asks the OSD to sync; none where nothing was left to it. */
  synchronized Map<FileId, Left> of(FileId file, OsdId osd) {
    Left left = waiting.getOrDefault(osd, Map.of()).get(file);
    return left == null ? Map.of() : Map.of(file, left);
  }

  /** Writes to a file are lost, and its next fsync has to report it. */
  synchronized void addLoss(FileId file) {
    lost.computeIfAbsent(file, f -> log.add(new UnsyncedLog.Lost(f.inode())));
    if (lost.size() > MAX_LOST) {
      log.remove(lost.pollFirstEntry().getValue());
    }
  }

  synchronized boolean hasLoss(FileId file) {
    return lost.containsKey(file);
  }

  /** Whether there are files of which something is lost and nobody was told. */
  synchronized boolean hasLosses() {
    return !lost.isEmpty();
  }

  /** Whether something of the file is lost and nobody was told: who asks tells it. */
  synchronized boolean takeLoss(FileId file) {
    Integer logId = lost.remove(file);
    if (logId != null) {
      log.remove(logId);
    }
    return logId != null;
  }
}
