package io.troupe.actors.id;

/**
 * One lease's group of participants, named after the resource that the lease protects: {@code
 * partition/<partition id>}, {@code file/<file id>}.
 */
public record LeasedResourceId(String name) {
  public static LeasedResourceId ofPartition(PartitionId partition) {
    return new LeasedResourceId("partition/" + partition);
  }

  @Override
  public String toString() {
    return name;
  }
}
