package io.troupe.backup.catalog;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;

/**
 * One complete backup.
 *
 * @param sequence counts the repository's backups from 1
 * @param snapshotNumber the number of the snapshot that was backed up
 * @param time when that snapshot was taken
 * @param shares the leaves of each share
 * @param addedBytes the size of the packs that were written for this backup
 * @param leftOut see {@link SnapshotInfo#leftOut}
 */
public record Manifest(
    long sequence,
    int snapshotNumber,
    Instant time,
    List<List<Leaf>> shares,
    long addedBytes,
    List<String> leftOut,
    VolumeDescription volume) {
  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Returns the name that users see: the time in UTC, and the sequence number. */
  public String name() {
    return NAME.format(time) + "-" + sequence;
  }

  public List<Leaf> leaves() {
    return shares.stream().flatMap(List::stream).toList();
  }

  public long inodes() {
    return leaves().stream().mapToLong(Leaf::inodes).sum();
  }

  public long fileBytes() {
    return leaves().stream().mapToLong(Leaf::fileBytes).sum();
  }

  public Manifest withShares(List<List<Leaf>> other) {
    return new Manifest(sequence, snapshotNumber, time, other, addedBytes, leftOut, volume);
  }

  byte[] encode() {
    Encoder out =
        new Encoder()
            .number(sequence)
            .unsigned(snapshotNumber)
            .time(FileTime.of(time))
            .list(shares, (leaves, o) -> o.list(leaves, Leaf::encode))
            .number(addedBytes)
            .list(leftOut, (text, o) -> o.text(text));
    volume.encode(out);
    return out.toBytes();
  }

  static Manifest decode(Decoder in) {
    return new Manifest(
        in.number(),
        in.unsigned(),
        in.time().toInstant(),
        in.list(share -> share.list(Leaf::decode)),
        in.number(),
        in.list(Decoder::text),
        VolumeDescription.decode(in));
  }
}
