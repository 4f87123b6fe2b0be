package io.troupe.actors.directory;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A replica set: OSDs that store the same data. To files it appears as one OSD that survives node
 * failures. Its index has a replicated log like that of a partition, and a partition id.
 *
 * <p>This is the frozen public view of {@link ReplicaSet}.
 *
 * @param number starts at 1
 * @param keepers the membership of the set's replication group
 * @param begins whether the DIR has added the set automatically and it is not served yet, so new
 *     files go to other sets. A node that does not know this flag uses the set a few seconds early,
 *     and its clients wait that long
 * @param witnesses the members that vote and store the index, but no blocks. A witness can be
 *     promoted to a replica; a replica has to leave the set before it can become a witness
 */
public record OsdSet(int number, PartitionRecord keepers, boolean begins, List<NodeId> witnesses) {
  /** The names of all sets' indices in a node's store begin with this. */
  public static final String INDICES = ReplicaSet.INDICES;

  public OsdSet {
    witnesses = witnesses.stream().filter(keepers.keepers()::contains).toList();
  }

  /** A set without a witness. */
  public OsdSet(int number, PartitionRecord keepers, boolean begins) {
    this(number, keepers, begins, List.of());
  }

  /** Creates a set that is ready for new files. */
  public OsdSet(int number, PartitionRecord keepers) {
    this(number, keepers, false);
  }

  /**
   * Returns how many sets may recover concurrently. Each recovery takes bandwidth from clients on
   * the set's master and on the backfill target.
   *
   * @param osds the number of online OSDs
   */
  public static int healedAtOnce(int osds) {
    return ReplicaSet.healedAtOnce(osds);
  }

  /** Returns the erasure code of the set with that number, or empty if it keeps copies only. */
  public static Optional<ErasureCode> codeOf(int number) {
    return ReplicaSet.codeOf(number);
  }

  /**
   * Returns the number for a new set with a code, or without one; empty if all such numbers are
   * taken.
   */
  public static OptionalInt nextNumber(List<OsdSet> known, Optional<ErasureCode> code) {
    return ReplicaSet.nextNumber(known.stream().map(OsdSet::internal).toList(), code);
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
    return ReplicaSet.log(number);
  }

  /** Returns the number of the set whose log has this id; 0 for a partition of a volume. */
  public static int ofLog(PartitionId partition) {
    return ReplicaSet.ofLog(partition);
  }

  public OsdSet keptBy(PartitionRecord others) {
    return new OsdSet(number, others, begins, witnesses);
  }

  public OsdSet beginning(boolean now) {
    return new OsdSet(number, keepers, now, witnesses);
  }

  /** Returns the target members that store blocks. */
  public List<NodeId> replicas() {
    return internal().replicas();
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
  public OsdSet wanting(List<NodeId> replicas, Optional<NodeId> witness) {
    return internal().wanting(replicas, witness).toPublic();
  }

  ReplicaSet internal() {
    return new ReplicaSet(number, keepers, begins, witnesses, 0);
  }
}
