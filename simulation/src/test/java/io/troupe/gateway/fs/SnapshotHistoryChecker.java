package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the snapshots of a {@link SnapshotSim} against the history of its files.
 *
 * <p>A fault that may lose unsynced changes puts the files that have such changes <em>at risk</em>.
 * A snapshot must still have their synced data, and must have all other files as they were at one
 * and the same moment.
 */
final class SnapshotHistoryChecker {
  final List<TrackedFile> files = new ArrayList<>();
  private final SimEventLoop events;

  SnapshotHistoryChecker(SimEventLoop events) {
    this.events = events;
  }

  void markUnsyncedAtRisk() {
    long now = events.moment();
    files.stream().filter(file -> !file.isSynced()).forEach(file -> file.markAtRisk(now));
  }

  /**
   * Checks that the files are as they were at one moment of a period, and returns how many named
   * files were compared.
   */
  int checkOneMoment(String what, List<TrackedFile.Found> tree, TrackedFile.Period period) {
    List<TrackedFile.Period> moments = List.of(period);
    int compared = 0;
    for (TrackedFile file : files) {
      if (!file.isAtRiskBefore(period.to())) {
        Optional<TrackedFile.Found> found = find(file, tree);
        List<TrackedFile.Period> own = file.periodsOf(found);
        List<TrackedFile.Period> before = moments;
        moments =
            before.stream()
                .flatMap(a -> own.stream().flatMap(b -> a.intersection(b).stream()))
                .toList();
        if (moments.isEmpty()) {
          throw failure(
              what + " is no moment of the history; the other files allow " + before,
              file,
              found,
              period);
        }
        compared += found.isPresent() ? 1 : 0;
      }
    }
    return compared;
  }

  /**
   * Checks that nothing is missing that was synced before a period, and that no file is invented.
   */
  void checkSyncedData(String what, List<TrackedFile.Found> tree, TrackedFile.Period period) {
    List<TrackedFile.Found> unknown = new ArrayList<>(tree);
    for (TrackedFile file : files) {
      Optional<TrackedFile.Found> found = find(file, tree);
      found.ifPresent(unknown::remove);
      if (!file.hasSyncedData(found, period)) {
        throw failure(what + " lacks synced data", file, found, period);
      }
    }
    assertThat(unknown).as("files in %s that no program has created", what).isEmpty();
  }

  private static Optional<TrackedFile.Found> find(TrackedFile file, List<TrackedFile.Found> tree) {
    return tree.stream()
        .filter(f -> file.inode == 0 ? f.name().equals(file.firstName) : f.inode() == file.inode)
        .findAny();
  }

  private static AssertionError failure(
      String what, TrackedFile file, Optional<TrackedFile.Found> found, TrackedFile.Period period) {
    return new AssertionError(
        "%s (%s): inode %d is %s, and its states are %s"
            .formatted(
                what,
                period,
                file.inode,
                found.map(Object::toString).orElse("absent"),
                file.possibleStates(period)));
  }
}
