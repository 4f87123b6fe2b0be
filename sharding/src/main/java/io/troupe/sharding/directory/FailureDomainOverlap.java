package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import java.util.List;
import java.util.stream.Stream;

/**
 * How many failure domains the members of a group share.
 *
 * @param hosts pairs on one host
 * @param zones pairs in one zone
 */
record FailureDomainOverlap(long hosts, long zones) implements Comparable<FailureDomainOverlap> {
  static final FailureDomainOverlap NONE = new FailureDomainOverlap(0, 0);

  static FailureDomainOverlap of(List<NodeRegistration> members, NodeRegistration added) {
    return of(Stream.concat(members.stream(), Stream.of(added)).toList());
  }

  static FailureDomainOverlap of(List<NodeRegistration> members) {
    long hosts = 0;
    long zones = 0;
    for (int i = 0; i < members.size(); i++) {
      for (int j = 0; j < i; j++) {
        boolean sharesHost = members.get(i).host().equals(members.get(j).host());
        hosts += sharesHost ? 1 : 0;
        zones += inOneZone(members.get(i), members.get(j), sharesHost) ? 1 : 0;
      }
    }
    return new FailureDomainOverlap(hosts, zones);
  }

  /** Whether two nodes share a zone. Without configured zones, each host is a zone. */
  static boolean inOneZone(NodeRegistration a, NodeRegistration b, boolean sharesHost) {
    return (a.zone().isEmpty() || b.zone().isEmpty()) ? sharesHost : a.zone().equals(b.zone());
  }

  @Override
  public int compareTo(FailureDomainOverlap o) {
    return hosts == o.hosts ? Long.compare(zones, o.zones) : Long.compare(hosts, o.hosts);
  }
}
