package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.SiteRoundTripMeter;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClientSiteLocatorTest {
  private static final List<String> SITES = List.of("a", "b");

  /** The round trip to each address, which is named after its site. */
  private final Map<String, Integer> millis = new HashMap<>(Map.of("a", 50, "b", 40));

  private long nanos;
  private int fetches;
  private boolean areSitesReported = true;
  private Instant nodesStarted = Instant.EPOCH;

  private static NodeId node(String site) {
    return new NodeId(new UUID(0, site.charAt(0)));
  }

  private ClientSiteLocator locator(String told) {
    return new ClientSiteLocator(
        told,
        new SiteRoundTripMeter(
            address ->
                CompletableFuture.completedFuture(
                    Optional.ofNullable(millis.get(address)).map(Duration::ofMillis))),
        () -> nanos);
  }

  private String siteAfterAWhile(ClientSiteLocator locator) {
    afterSeconds(locator, 100);
    return locator.topology().ownSite();
  }

  private void afterASecond(ClientSiteLocator locator, List<String> sites) {
    ClusterView view =
        new ClusterView(
            ViewVersion.NONE,
            sites.stream()
                .map(
                    site ->
                        new RegisteredNode(
                            new NodeRegistration(
                                node(site),
                                List.of(Role.OSD),
                                site,
                                Optional.empty(),
                                1,
                                1,
                                Optional.of(Build.ofNodeStartedAt(nodesStarted)),
                                "",
                                Optional.empty(),
                                Optional.empty(),
                                0,
                                0,
                                Optional.empty(),
                                0,
                                0,
                                Optional.empty(),
                                List.of()),
                            true,
                            0,
                            0,
                            false,
                            false,
                            0,
                            false))
                .toList(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.RELEASE_0_3,
            List.of());
    ClusterPolicies policies =
        ClusterPolicies.NONE.withNodes(
            sites.stream()
                .filter(site -> areSitesReported)
                .map(
                    site -> new NodePolicies(node(site), List.of("troupe.site=" + site), List.of()))
                .toList());
    nanos += 1_000_000_000L;
    locator.onView(
        view,
        () -> {
          fetches++;
          return CompletableFuture.completedFuture(
              Result.ok(new SiteTopology("", policies, SiteDistances.NONE)));
        });
  }

  private void afterSeconds(ClientSiteLocator locator, int seconds) {
    for (int second = 0; second < seconds; second++) {
      afterASecond(locator, SITES);
    }
  }

  private ClientSiteLocator afterAnHourWithoutSites() {
    ClientSiteLocator locator = locator("b");
    areSitesReported = false;
    afterSeconds(locator, 3_600);
    return locator;
  }

  @Test
  void asksRarelyInAClusterWithoutSites() {
    ClientSiteLocator locator = afterAnHourWithoutSites();
    fetches = 0;

    afterSeconds(locator, 3_600);

    assertThat(fetches).isEqualTo(6);
  }

  @Test
  void learnsOfTheFirstSiteWhenANodeRestartsWithoutBeingSeenOffline() {
    ClientSiteLocator locator = afterAnHourWithoutSites();

    nodesStarted = nodesStarted.plusSeconds(3_600);
    areSitesReported = true;
    afterSeconds(locator, 1);

    assertThat(locator.topology().ownSite()).isEqualTo("b");
  }

  @Test
  void learnsOfASiteThatARestartedNodeReportsLate() {
    ClientSiteLocator locator = afterAnHourWithoutSites();
    nodesStarted = nodesStarted.plusSeconds(3_600);
    afterSeconds(locator, 1);

    areSitesReported = true;
    afterSeconds(locator, 10);

    assertThat(locator.topology().ownSite()).isEqualTo("b");
  }

  @Test
  void learnsOfItsSiteWithTheFirstViewThatHasANodeThere() {
    ClientSiteLocator locator = locator("b");
    afterASecond(locator, List.of("a"));

    afterASecond(locator, SITES);

    assertThat(locator.topology().ownSite()).isEqualTo("b");
  }

  @Test
  void changesOnlyToASiteThatIsClearlyFaster() {
    ClientSiteLocator locator = locator("");
    millis.put("b", 1);
    assertThat(siteAfterAWhile(locator)).isEqualTo("b");

    millis.put("b", 60);
    assertThat(siteAfterAWhile(locator)).isEqualTo("b");

    millis.put("a", 1);
    assertThat(siteAfterAWhile(locator)).isEqualTo("a");
  }

  @Test
  void takesTheSiteThatItIsToldIfThatExists() {
    millis.put("b", 1);

    assertThat(siteAfterAWhile(locator("a"))).isEqualTo("a");
    assertThat(siteAfterAWhile(locator("typo"))).isEqualTo("b");
  }
}
