package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A change that this client has asked for, and what was known of its subjects before. */
public final class OwnChange {
  /** A name in a directory. */
  record Place(long directory, Name name) {
    long subject() {
      return Subjects.ofName(directory, name);
    }
  }

  final Optional<VolumeCommand.Change> command;
  final int partition;
  final long stamp;
  final List<Place> places = new ArrayList<>(2);

  /** Where these led, {@link HeldCache#UNKNOWN} included. */
  final List<Long> targets = new ArrayList<>(2);

  /** With their attributes, where these were known. */
  final Map<Long, Optional<Attributes>> inodes = new HashMap<>(4);

  /** It takes a name away from an inode that is not known: any may be changed. */
  boolean isBlind;

  boolean wantsAlone;

  OwnChange(Optional<VolumeCommand.Change> command, int partition, long stamp) {
    this.command = command;
    this.partition = partition;
    this.stamp = stamp;
  }

  /** See {@link io.troupe.actors.volume.Attempt#alone}. */
  public boolean wantsAlone() {
    return wantsAlone;
  }

  /** What it tells this client shows anyway: reads need not wait for it. */
  boolean isReport() {
    return command.orElse(null) instanceof VolumeCommand.ReportSize;
  }

  /** What is made in a directory may get something from it that only the MRC knows. */
  boolean mayChangeHeritage() {
    return switch (command.orElse(null)) {
      case VolumeCommand.SetXattr c -> true;
      case VolumeCommand.SetAttributes c -> c.change().newFileReplicas() != 0;
      case null, default -> false;
    };
  }

  boolean takesNames() {
    return switch (command.orElse(null)) {
      case VolumeCommand.Unlink c -> true;
      case VolumeCommand.RemoveDirectory c -> true;
      case VolumeCommand.Rename c -> true;
      case null, default -> false;
    };
  }

  List<Long> subjects() {
    List<Long> all = new ArrayList<>(inodes.keySet());
    places.forEach(p -> all.add(p.subject()));
    return all;
  }
}
