package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.Optional;

/**
 * An inode's attributes and the location of its data.
 *
 * @param xlocs empty for anything but a regular file
 * @param pendingCut present while some OSD may still have data that a truncate has discarded
 * @param newFileReplicas for a directory, the replica count of new files; 0 for the volume's
 *     default
 * @param hasNoOtherOpener whether only the requesting client has the file open; set only in the
 *     replies to a holder's {@link VolumeCommand.Describe} and to a truncate
 */
public record AttributesAndLayout(
    Attributes attributes,
    Optional<ReplicaLocationList> xlocs,
    Optional<PendingTruncate> pendingCut,
    @AddedInLaterRelease int newFileReplicas,
    @AddedInLaterRelease boolean hasNoOtherOpener) {
  /** Creates a description without information on opens. */
  public AttributesAndLayout(
      Attributes attributes,
      Optional<ReplicaLocationList> xlocs,
      Optional<PendingTruncate> pendingTruncate,
      int newFileReplicas) {
    this(attributes, xlocs, pendingTruncate, newFileReplicas, false);
  }

  /** Describes a non-directory, or a directory that uses the volume's replica count. */
  public AttributesAndLayout(
      Attributes attributes,
      Optional<ReplicaLocationList> xlocs,
      Optional<PendingTruncate> pendingTruncate) {
    this(attributes, xlocs, pendingTruncate, 0);
  }

  public AttributesAndLayout withNoOtherOpener(boolean hasNone) {
    return new AttributesAndLayout(attributes, xlocs, pendingCut, newFileReplicas, hasNone);
  }

  public boolean truncatePending() {
    return pendingCut.isPresent();
  }
}
