package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.fail;

import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a client sends the name and size of a new file only after an OSD has acknowledged
 * data of it, or together with the removal of its last name. Programs could see a violation only
 * after a fault that releases the product from its other promises, so this watches the messages
 * before the first fault.
 */
final class DataBeforeMetadataCheck {
  private final Set<Long> acknowledged = new HashSet<>();

  private final SimEventLoop events;

  DataBeforeMetadataCheck(SimEventLoop events) {
    this.events = events;
  }

  void acknowledged(long inode) {
    acknowledged.add(inode);
  }

  void sends(VolumeCommand command) {
    if (command
            instanceof
            VolumeCommand.Once(RequestAttemptContext attempt, VolumeCommand.Repeatable asked)
        && asked instanceof VolumeCommand.HandOver batch) {
      Set<Long> created = new HashSet<>();
      Set<Long> deleted = deletedBy(batch);
      for (BufferedMetadataChange change : batch.changes()) {
        if (change instanceof BufferedMetadataChange.Make made) {
          created.add(made.inode());
        } else if (change instanceof BufferedMetadataChange.ReportSize report
            && report.sizeBytes() > report.gaplessFrom().orElse(0L) // else it ends in a hole
            && report.truncateEpoch() == 0
            && created.contains(report.inode())
            && !deleted.contains(report.inode())
            && !acknowledged.contains(report.inode())) {
          // In an event of its own, because the caller's future would swallow the failure.
          events.after(Duration.ZERO, () -> fail("no OSD has the data of " + report));
        }
      }
    }
  }

  /** The files from which the batch removes more names than it links to them. */
  private static Set<Long> deletedBy(VolumeCommand.HandOver batch) {
    Map<Long, Integer> addedNames = new HashMap<>();
    for (BufferedMetadataChange change : batch.changes()) {
      if (change instanceof BufferedMetadataChange.Link link) {
        addedNames.merge(link.inode(), 1, Integer::sum);
      } else if (change instanceof BufferedMetadataChange.Unlink unlink) {
        addedNames.merge(unlink.inode(), -1, Integer::sum);
      }
    }
    addedNames.values().removeIf(count -> count >= 0);
    return addedNames.keySet();
  }
}
