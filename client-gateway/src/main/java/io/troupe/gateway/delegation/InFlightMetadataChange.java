package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A change that this client has sent to the MRC, with the previously cached state of what it
 * affects.
 */
public final class InFlightMetadataChange {
  /** A name in a directory. */
  record EntryName(long directory, Name name) {
    long subject() {
      return DelegationCacheKeys.ofName(directory, name);
    }
  }

  final Optional<VolumeCommand.Change> command;
  final int partition;
  final long stamp;
  final List<EntryName> names = new ArrayList<>(2);

  /** The inodes that the names referred to, or {@link DelegatedMetadataCache#UNKNOWN}. */
  final List<Long> targets = new ArrayList<>(2);

  /** The affected inodes, with their attributes if those were cached. */
  final Map<Long, Optional<Attributes>> inodes = new HashMap<>(4);

  /** Whether the change removes a name of an unknown inode, so that any inode may be affected. */
  boolean isBlind;

  boolean requestsSoleWriter;

  /** Whether the change reports a file that this client already had to itself. */
  boolean isByExclusiveWriter;

  InFlightMetadataChange(Optional<VolumeCommand.Change> command, int partition, long stamp) {
    this.command = command;
    this.partition = partition;
    this.stamp = stamp;
  }

  /** See {@link io.troupe.actors.volume.RequestAttemptContext#alone}. */
  public boolean wantsAlone() {
    return requestsSoleWriter;
  }

  /**
   * Whether this is a size report. Reads need not wait for one, since the client already shows that
   * size.
   */
  boolean isReport() {
    return command.orElse(null) instanceof VolumeCommand.ReportSize;
  }

  /**
   * Whether new inodes in the directory may afterwards inherit something that only the MRC knows.
   */
  boolean mayChangeInheritance() {
    return switch (command.orElse(null)) {
      case VolumeCommand.SetXattr c -> true;
      case VolumeCommand.SetAttributes c -> c.change().newFileReplicas() != 0;
      case null, default -> false;
    };
  }

  boolean removesNames() {
    return switch (command.orElse(null)) {
      case VolumeCommand.Unlink c -> true;
      case VolumeCommand.RemoveDirectory c -> true;
      case VolumeCommand.Rename c -> true;
      case VolumeCommand.Link c -> c.replaces().isPresent();
      case null, default -> false;
    };
  }

  List<Long> subjects() {
    List<Long> all = new ArrayList<>(inodes.keySet());
    names.forEach(p -> all.add(p.subject()));
    return all;
  }
}
