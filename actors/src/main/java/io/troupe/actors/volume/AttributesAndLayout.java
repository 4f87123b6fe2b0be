package io.troupe.actors.volume;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.Optional;

/**
 * An inode's attributes and the location of its data.
 *
 * @param xlocs empty for anything but a regular file
 * @param pendingCut present while some OSD may still have data that a truncate has discarded
 * @param newFileReplicas for a directory, the number of copies of new files; 0 for the volume's
 *     default
 * @param hasNoOtherOpener whether only the requesting client has the file open; set only in the
 *     replies to a holder's {@link VolumeCommand.Describe} and to a truncate
 * @param newFileCode the {@link Redundancy#number} of a directory's erasure code, or 0. It has its
 *     own component so that older clients do not read it as a number of copies
 * @param gaplessBytes every byte below this offset was written, so that data which an OSD lacks
 *     there is lost, and no hole. It grows with the file until the first gap
 * @param hasNoSilentOpener whether {@code hasNoOtherOpener} also holds for sessions that have
 *     stopped renewing their lease, and may still reach the OSDs
 */
public record AttributesAndLayout(
    Attributes attributes,
    Optional<ReplicaLocationList> xlocs,
    Optional<PendingTruncate> pendingCut,
    @AddedInLaterRelease int newFileReplicas,
    @AddedInLaterRelease boolean hasNoOtherOpener,
    @AddedInLaterRelease int newFileCode,
    @AddedInLaterRelease long gaplessBytes,
    @AddedInLaterRelease boolean hasNoSilentOpener) {
  /**
   * Creates a description without information on opens.
   *
   * @param newFileRedundancy see {@link #newFileRedundancy()}
   */
  public AttributesAndLayout(
      Attributes attributes,
      Optional<ReplicaLocationList> xlocs,
      Optional<PendingTruncate> pendingTruncate,
      int newFileRedundancy) {
    this(
        attributes,
        xlocs,
        pendingTruncate,
        newFileRedundancy == 0 ? 0 : new Redundancy(newFileRedundancy).copies(),
        false,
        newFileRedundancy > Redundancy.MAX_COPIES ? newFileRedundancy : 0,
        0,
        false);
  }

  /** Describes a non-directory, or a directory that uses the volume's replica count. */
  public AttributesAndLayout(
      Attributes attributes,
      Optional<ReplicaLocationList> xlocs,
      Optional<PendingTruncate> pendingTruncate) {
    this(attributes, xlocs, pendingTruncate, 0);
  }

  public AttributesAndLayout withNoOtherOpener(boolean hasNone) {
    return withNoOtherOpener(hasNone, false);
  }

  public AttributesAndLayout withNoOtherOpener(boolean hasNone, boolean hasNoSilent) {
    return new AttributesAndLayout(
        attributes,
        xlocs,
        pendingCut,
        newFileReplicas,
        hasNone,
        newFileCode,
        gaplessBytes,
        hasNoSilent);
  }

  public AttributesAndLayout withGaplessBytes(long bytes) {
    return new AttributesAndLayout(
        attributes,
        xlocs,
        pendingCut,
        newFileReplicas,
        hasNoOtherOpener,
        newFileCode,
        bytes,
        hasNoSilentOpener);
  }

  /** Returns a directory's {@link Redundancy#number} for new files; 0 for the volume's default. */
  public int newFileRedundancy() {
    return newFileCode != 0 ? newFileCode : newFileReplicas;
  }

  public boolean truncatePending() {
    return pendingCut.isPresent();
  }
}
