package io.troupe.bench.wan;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The cluster that most rows share: three nodes in site a with a volume, and a caching node in each
 * other site. Nodes start when a row first needs them.
 */
final class MainSiteCluster {
  static final String VOLUME = "home";

  private final WanSites sites;
  private final long cacheMib;
  private final Set<String> sitesWithNodes = new HashSet<>();

  MainSiteCluster(WanSites sites, long cacheMib) {
    this.sites = sites;
    this.cacheMib = cacheMib;
  }

  WanSites sites() {
    return sites;
  }

  /** Returns a mount of the volume that has all three copies in site a. */
  Path mount(String site) throws IOException, InterruptedException {
    startMainSite();
    return sites.mount(VOLUME, site);
  }

  private void startMainSite() throws IOException, InterruptedException {
    if (sitesWithNodes.add("a")) {
      sites
          .cluster()
          .addNodes(
              List.of(
                  sites.node("a", 1, "dir,mrc,osd"),
                  sites.node("a", 2, "mrc,osd"),
                  sites.node("a", 3, "mrc,osd")));
      sites.createVolume(VOLUME, "a,a,a");
    }
  }

  /** Gives each of these sites one OSD with a cache. That of site b is an MRC too. */
  void startNodesIn(List<String> names) throws IOException, InterruptedException {
    startMainSite();

    for (String site : names) {
      if (sitesWithNodes.add(site)) {
        // One at a time: on a small machine, many starting JVMs miss each other's handshakes.
        sites
            .cluster()
            .addNodes(
                List.of(
                    sites.node(
                        site,
                        1,
                        site.equals("b") ? "mrc,osd" : "osd",
                        "-Dtroupe.osd.cache-size=" + cacheMib + "MiB")));
      }
    }
  }
}
