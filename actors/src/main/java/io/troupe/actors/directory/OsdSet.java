package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.Added;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Several OSDs that keep the same content: to files one OSD, which the death of a node does not
 * end. Its index has a log as a partition of a volume has one, and goes by the name of one.
 *
 * @param number from 1 on
 * @param keepers who keeps it, with a log of their own
 * @param begins the directory has added it by itself, and nobody serves it yet: new files go to the
 *     others. Who does not know this uses it some seconds early, and its clients wait for as long
 * @param witnesses those of the keepers that vote and store the index, but no blocks. A witness can
 *     be promoted to a replica; a replica has to leave the set before it can become a witness
 */
public record OsdSet(
    int number, PartitionRecord keepers, @Added boolean begins, @Added List<NodeId> witnesses) {
  /** The names of all sets' indices in a node's store begin with this. */
  public static final String INDICES = "set-";

  private static final int PART_HEALING = 4;

  /** Of no volume that there is. */
  private static final VolumeId SETS = new VolumeId(OsdId.ofSet(0).uuid());

  public OsdSet {
    witnesses = witnesses.stream().filter(keepers.keepers()::contains).toList();
  }

  /** A set without a witness. */
  public OsdSet(int number, PartitionRecord keepers, boolean begins) {
    this(number, keepers, begins, List.of());
  }

  /** One that may get files. */
  public OsdSet(int number, PartitionRecord keepers) {
    this(number, keepers, false);
  }

  /**
   * How many sets may get copies anew at a time, which takes from what clients get: each concerns
   * the OSD that serves it, and the one that is filled.
   *
   * @param osds that are online
   */
  public static int healedAtOnce(int osds) {
    return Math.max(2, osds / PART_HEALING);
  }

  public OsdId osd() {
    return OsdId.ofSet(number);
  }

  /** The common prefix of the names of one set's indices. */
  public static String indices(int number) {
    return INDICES + number + ".";
  }

  /** How the log of a set is called. */
  public static PartitionId log(int number) {
    return new PartitionId(SETS, number);
  }

  /** The set of which that is the log; 0 of a partition of a volume. */
  public static int ofLog(PartitionId partition) {
    return partition.volume().equals(SETS) ? partition.number() : 0;
  }

  public OsdSet keptBy(PartitionRecord others) {
    return new OsdSet(number, others, begins, witnesses);
  }

  public OsdSet beginning(boolean now) {
    return new OsdSet(number, keepers, now, witnesses);
  }

  /** The wanted members that store blocks. */
  public List<NodeId> replicas() {
    return witnesses.isEmpty()
        ? keepers.wanted()
        : keepers.wanted().stream().filter(n -> !witnesses.contains(n)).toList();
  }

  /** Whether a node has the set's blocks, or is to get them. */
  public boolean storesBlocks(NodeId node) {
    return keepers.keepers().contains(node) && !witnesses.contains(node);
  }

  /** The wanted member that stores no blocks. */
  public Optional<NodeId> witness() {
    return witnesses.stream().filter(keepers.wanted()::contains).findFirst();
  }

  /** Whether the replicas need a third vote to survive the loss of one of them. */
  public boolean needsWitness() {
    return replicas().size() == 2;
  }

  /** This set with other wanted members. A witness among {@code replicas} is promoted. */
  public OsdSet wanting(List<NodeId> replicas, Optional<NodeId> witness) {
    return new OsdSet(
        number,
        keepers.wanting(Stream.concat(replicas.stream(), witness.stream()).distinct().toList()),
        begins,
        Stream.concat(witnesses.stream(), witness.stream())
            .distinct()
            .filter(n -> !replicas.contains(n))
            .toList());
  }
}
