package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.serialization.Added;
import java.util.Optional;

/**
 * An inode with where its content lies.
 *
 * @param xlocs empty for anything but a regular file
 * @param pendingCut where the OSDs have to cut, as long as some may still hold what lies behind
 * @param newFileReplicas of a directory: on how many OSDs files are kept that are made in it; 0: as
 *     the volume has it
 * @param hasNoOtherOpener no client except the asking one has the file open; set only in the answer
 *     to a holder's {@link VolumeCommand.Describe}
 */
public record FileDescription(
    Attributes attributes,
    Optional<XLocSet> xlocs,
    Optional<PendingCut> pendingCut,
    @Added int newFileReplicas,
    @Added boolean hasNoOtherOpener) {
  /** Without information on opens. */
  public FileDescription(
      Attributes attributes,
      Optional<XLocSet> xlocs,
      Optional<PendingCut> pendingCut,
      int newFileReplicas) {
    this(attributes, xlocs, pendingCut, newFileReplicas, false);
  }

  /** Of anything but a directory, or of one that leaves that to the volume. */
  public FileDescription(
      Attributes attributes, Optional<XLocSet> xlocs, Optional<PendingCut> pendingCut) {
    this(attributes, xlocs, pendingCut, 0);
  }

  public FileDescription withNoOtherOpener(boolean hasNone) {
    return new FileDescription(attributes, xlocs, pendingCut, newFileReplicas, hasNone);
  }

  public boolean truncatePending() {
    return pendingCut.isPresent();
  }
}
