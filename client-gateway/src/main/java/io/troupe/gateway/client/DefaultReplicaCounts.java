package io.troupe.gateway.client;

import com.typesafe.config.Config;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.volume.VolumePolicy;
import java.util.List;
import java.util.OptionalInt;

/**
 * The replica counts of a new volume whose creator has not chosen them.
 *
 * @param data {@code troupe.volume.replicas}; empty for {@code auto}
 * @param metadata {@code troupe.volume.metadata-replicas}; empty for {@code auto}
 */
record DefaultReplicaCounts(OptionalInt data, OptionalInt metadata) {
  /** The smallest group that keeps a majority after a failure. */
  private static final int FAULT_TOLERANT_COUNT = 3;

  /** Throws EINVAL for a setting that is neither a number nor {@code auto}. */
  static DefaultReplicaCounts of(Config config) {
    return new DefaultReplicaCounts(
        setting(config, "troupe.volume.replicas"),
        setting(config, "troupe.volume.metadata-replicas"));
  }

  private static OptionalInt setting(Config config, String key) {
    String value = config.hasPath(key) ? config.getString(key) : "auto";
    if (value.equals("auto")) {
      return OptionalInt.empty();
    }
    if (!value.matches("[0-7]")) {
      throw new FsException(Errno.EINVAL, key + " must be auto or 1 to 7, not " + value);
    }
    return OptionalInt.of(Integer.parseInt(value));
  }

  /** Returns the part of a view that is in a volume's sites. */
  static ClusterView inSites(ClusterView view, SiteList sites, SiteTopology topology) {
    return new ClusterView(
        view.version(),
        view.services().stream()
            .filter(s -> sites.allows(topology.siteOf(s.record().node())))
            .toList(),
        view.volumes(),
        view.keepers(),
        view.protocol(),
        view.sets());
  }

  /**
   * Returns the counts for a list of several sites: one copy for each entry. A single site only
   * says where the usual copies go.
   */
  DefaultReplicaCounts forSites(SiteList sites, ClusterView view, SiteTopology topology) {
    int entries = sites.names().size();
    return entries < 2
        ? this
        : new DefaultReplicaCounts(
            OptionalInt.of(entries), OptionalInt.of(minMetadataReplicas(sites, view, topology)));
  }

  /**
   * Returns the metadata replicas that a list of sites needs: one for each entry, rounded up to an
   * odd number if there is an MRC for it.
   */
  static int minMetadataReplicas(SiteList sites, ClusterView view, SiteTopology topology) {
    int entries = sites.names().size();
    if (entries < 2) {
      return 1;
    }
    List<String> mrcs =
        view.services().stream()
            .map(RegisteredNode::record)
            .filter(s -> s.has(Role.MRC))
            .map(s -> topology.siteOf(s.node()))
            .toList();
    boolean addsOne = entries % 2 == 0 && sites.vacancies(mrcs, entries + 1).isEmpty();
    return addsOne ? entries + 1 : entries;
  }

  int dataReplicas(VolumePolicy policy, ClusterView view) {
    if (!policy.hasDefaultReplicas()) {
      return policy.replicas();
    }
    boolean canReplicate = hasThreeHosts(view) && count(view, Role.OSD) >= FAULT_TOLERANT_COUNT;
    return Math.max(1, data.orElse(canReplicate ? FAULT_TOLERANT_COUNT : 1));
  }

  /** Odd, because an even group tolerates no more failures than the next smaller one. */
  int metadataReplicas(VolumePolicy policy, ClusterView view) {
    if (metadata.isPresent()) {
      return metadata.getAsInt();
    }
    if (policy.hasDefaultReplicas() && data.isEmpty()) {
      return hasThreeHosts(view) && count(view, Role.MRC) >= FAULT_TOLERANT_COUNT
          ? FAULT_TOLERANT_COUNT
          : 1;
    }
    int online = view.online(Role.MRC).size();
    int count = Math.clamp(online, 1, dataReplicas(policy, view));
    if (count % 2 != 0) {
      return count;
    }
    return online > count ? count + 1 : count - 1;
  }

  /** Offline nodes count: a reboot must not silently leave a new volume with one replica. */
  private static boolean hasThreeHosts(ClusterView view) {
    return view.services().stream()
            .map(RegisteredNode::record)
            .filter(s -> s.has(Role.OSD) || s.has(Role.MRC) || s.has(Role.DIR))
            .map(NodeRegistration::host)
            .distinct()
            .count()
        >= FAULT_TOLERANT_COUNT;
  }

  private static long count(ClusterView view, Role role) {
    return view.services().stream()
        .filter(s -> s.record().has(role) && !(role == Role.OSD && s.drains()))
        .count();
  }
}
