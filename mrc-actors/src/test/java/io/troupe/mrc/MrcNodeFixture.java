package io.troupe.mrc;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.ClusterViewCache;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/** A node's ActorSystem with the real persistence plugins over a directory, and manual timers. */
public final class MrcNodeFixture implements AutoCloseable {
  public static final NodeId SELF = new NodeId(new UUID(1, 1));

  /** The timeout for expected events. Only a failing test waits this long. */
  public static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final ActorTestKit kit;
  private final ManualTime time;
  private long views;

  private MrcNodeFixture(ActorTestKit kit) {
    this.kit = kit;
    this.time = ManualTime.get(kit.system());
  }

  public static MrcNodeFixture start(Path directory) {
    return start(directory, "");
  }

  /** Starts a node with a small store and additional configuration. */
  public static MrcNodeFixture start(Path directory, String more) {
    Config small =
        ConfigFactory.parseString(
            "lsm-journal.store { wal-segment-size = 1MiB, memtable-size = 2MiB, reserve = 8MiB }");
    return new MrcNodeFixture(
        ActorTestKit.create(
            "mrc",
            ManualTime.config()
                .withFallback(ConfigFactory.parseString(more))
                .withFallback(LsmPluginConfig.forDirectory(directory))
                .withFallback(small)
                .withFallback(ConfigFactory.load())));
  }

  public ActorTestKit kit() {
    return kit;
  }

  public ActorSystem<?> system() {
    return kit.system();
  }

  public Store store() {
    return LsmStores.get(kit.system()).store();
  }

  public <M> TestProbe<M> probe() {
    return kit.createTestProbe();
  }

  public void advanceTime(Duration duration) {
    time.timePasses(duration);
  }

  /** Waits until an actor has started and handled its queued messages, which may set timers. */
  public void awaitHandled(ActorRef<?> actor) {
    TestProbe<ActorIdentity> identities = probe();
    // The second round follows the messages that the actor sent to itself during the first.
    for (int round = 0; round < 2; round++) {
      Adapter.toClassic(actor).tell(new Identify(round), Adapter.toClassic(identities.ref()));
      identities.expectMessageClass(ActorIdentity.class, TIMEOUT);
    }
  }

  /** Stops an actor and waits until it has. */
  public void kill(ActorRef<?> actor) {
    kit.stop(actor, TIMEOUT);
  }

  /** Publishes a view with only these OSDs, all online. */
  public void online(OsdId... osds) {
    List<RegisteredNode> services =
        Arrays.stream(osds)
            .map(
                o ->
                    new RegisteredNode(
                        NodeRegistrationFixtures.create(
                            o.node(),
                            List.of(Role.OSD),
                            "127.0.0.1:1",
                            Optional.empty(),
                            1L << 40,
                            1L << 40),
                        true,
                        0,
                        0,
                        false,
                        false,
                        0,
                        false))
            .toList();
    publish(services);
  }

  /** Publishes a view with the newest protocol number, in which the first OSD drains. */
  public void draining(OsdId source, OsdId target) {
    online(source, target);
    List<RegisteredNode> both = ClusterViewCache.get(kit.system()).view().services();
    publish(
        List.of(
            new RegisteredNode(both.getFirst().record(), true, 0, 0, true, false, 0, false),
            both.getLast()));
    upgraded();
  }

  /** Publishes a view with only this OSD, decommissioned. */
  public void decommissioned(OsdId osd) {
    NodeRegistration before =
        NodeRegistrationFixtures.create(
            osd.node(), List.of(Role.OSD), "127.0.0.1:1", Optional.empty(), 1L << 40, 1L << 40);
    publish(List.of(new RegisteredNode(before.givenUp(), false, 0, 0, false, false, 0, false)));
  }

  /** Publishes a view with the current OSDs and the newest protocol number. */
  public void upgraded() {
    ClusterViewCache dirViewCache = ClusterViewCache.get(kit.system());
    dirViewCache.publish(
        new ClusterView(
            new ViewVersion(1, ++views),
            dirViewCache.view().services(),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of()));
  }

  /** Publishes a view with the current OSDs and this volume. */
  public void publish(RegisteredVolume volume) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(kit.system());
    dirViewCache.publish(
        ClusterViewFixtures.create(
            new ViewVersion(1, ++views), dirViewCache.view().services(), List.of(volume)));
  }

  private void publish(List<RegisteredNode> services) {
    ViewVersion next = new ViewVersion(1, ++views);
    ClusterViewCache.get(kit.system())
        .publish(ClusterViewFixtures.create(next, services, List.of()));
  }

  @Override
  public void close() {
    kit.shutdownTestKit();
  }
}
