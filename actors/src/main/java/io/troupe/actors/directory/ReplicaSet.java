package io.troupe.actors.directory;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * A replica set: OSDs that store the same data. To files it appears as one OSD that survives node
 * failures. Its index has a replicated log like that of a partition, and a partition id.
 *
 * @param number starts at 1
 * @param keepers the membership of the set's replication group
 * @param begins whether the DIR has added the set automatically and it is not served yet, so new
 *     files go to other sets. A node that does not know this flag uses the set a few seconds early,
 *     and its clients wait that long
 * @param witnesses the members that vote and store the index, but no blocks. A witness can be
 *     promoted to a replica; a replica has to leave the set before it can become a witness
 * @param recordedBytes the size of one replica, to within a quarter of the {@link ReplicaSetBound}
 *     and some seconds old; 0 before {@link ClusterFeature#BOUNDED_SETS}
 */
public record ReplicaSet(
    int number,
    PartitionRecord keepers,
    @AddedInLaterRelease boolean begins,
    @AddedInLaterRelease List<NodeId> witnesses,
    @AddedInLaterRelease long recordedBytes) {
  /** The names of all sets' indices in a node's store begin with this. */
  public static final String INDICES = "set-";

  /** An OSD receives and sends this many repairs at a time: one copies while the other starts. */
  public static final int REPAIRS_PER_OSD = 2;

  /**
   * A coded set's number is 20,000 M + 1,000 K + its rank: 24003 is the third set with the code
   * 4+1.
   */
  private static final int NUMBERS_PER_PARITY = 20_000;

  private static final int NUMBERS_PER_CODE = 1_000;

  /** The volume id in the partition ids of set logs. No real volume has it. */
  private static final VolumeId PSEUDO_VOLUME = new VolumeId(OsdId.ofSet(0).uuid());

  public ReplicaSet {
    witnesses = witnesses.stream().filter(keepers.keepers()::contains).toList();
  }

  /**
   * Returns the most sets that may recover concurrently.
   *
   * @param osds the number of online OSDs
   */
  public static int healedAtOnce(int osds) {
    return REPAIRS_PER_OSD * Math.max(1, osds);
  }

  /** Returns the erasure code of the set with that number, or empty if it keeps copies only. */
  public static Optional<ErasureCode> codeOf(int number) {
    int data = number % NUMBERS_PER_PARITY / NUMBERS_PER_CODE;
    int parity = number / NUMBERS_PER_PARITY;
    return ErasureCode.isValid(data, parity)
        ? Optional.of(new ErasureCode(data, parity))
        : Optional.empty();
  }

  /**
   * Returns the number for a new set with a code, or without one; empty if all such numbers are
   * taken.
   */
  public static OptionalInt nextNumber(List<ReplicaSet> known, Optional<ErasureCode> code) {
    int base =
        code.map(c -> c.parityShards() * NUMBERS_PER_PARITY + c.dataShards() * NUMBERS_PER_CODE)
            .orElse(0);
    int next =
        1
            + known.stream()
                .filter(s -> codeOf(s.number).equals(code))
                .mapToInt(ReplicaSet::number)
                .max()
                .orElse(base);
    return next - base < (code.isPresent() ? NUMBERS_PER_CODE : NUMBERS_PER_PARITY)
        ? OptionalInt.of(next)
        : OptionalInt.empty();
  }

  /** Returns how many higher numbers exist for sets with the same code, or without one. */
  public static int numbersAfter(int number) {
    int range = codeOf(number).isPresent() ? NUMBERS_PER_CODE : NUMBERS_PER_PARITY;
    return range - 1 - number % range;
  }

  /** Returns how the set protects its data. */
  public Redundancy redundancy() {
    return codeOf(number).map(Redundancy::of).orElseGet(() -> new Redundancy(replicas().size()));
  }

  public OsdId osd() {
    return OsdId.ofSet(number);
  }

  /** The common prefix of the names of one set's indices. */
  public static String indices(int number) {
    return INDICES + number + ".";
  }

  /** Returns the partition id of a set's log. */
  public static PartitionId log(int number) {
    return new PartitionId(PSEUDO_VOLUME, number);
  }

  /** Returns the number of the set whose log has this id; 0 for a partition of a volume. */
  public static int ofLog(PartitionId partition) {
    return partition.volume().equals(PSEUDO_VOLUME) ? partition.number() : 0;
  }

  public ReplicaSet keptBy(PartitionRecord others) {
    return new ReplicaSet(number, others, begins, witnesses, recordedBytes);
  }

  public ReplicaSet beginning(boolean now) {
    return new ReplicaSet(number, keepers, now, witnesses, recordedBytes);
  }

  public ReplicaSet withRecordedBytes(long bytes) {
    return new ReplicaSet(number, keepers, begins, witnesses, bytes);
  }

  /** Returns the target members that store blocks. */
  public List<NodeId> replicas() {
    return witnesses.isEmpty()
        ? keepers.wanted()
        : keepers.wanted().stream().filter(n -> !witnesses.contains(n)).toList();
  }

  /** Whether a node has the set's blocks, or is to get them. */
  public boolean storesBlocks(NodeId node) {
    return keepers.keepers().contains(node) && !witnesses.contains(node);
  }

  /** Returns the target member that stores no blocks. */
  public Optional<NodeId> witness() {
    return witnesses.stream().filter(keepers.wanted()::contains).findFirst();
  }

  /** Whether the replicas need a third vote to survive the loss of one of them. */
  public boolean needsWitness() {
    return replicas().size() == 2;
  }

  /** Returns a copy with other target members. A witness among {@code replicas} is promoted. */
  public ReplicaSet wanting(List<NodeId> replicas, Optional<NodeId> witness) {
    return new ReplicaSet(
        number,
        keepers.wanting(Stream.concat(replicas.stream(), witness.stream()).distinct().toList()),
        begins,
        Stream.concat(witnesses.stream(), witness.stream())
            .distinct()
            .filter(n -> !replicas.contains(n))
            .toList(),
        recordedBytes);
  }

  public OsdSet toPublic() {
    return new OsdSet(number, keepers, begins, witnesses);
  }
}
