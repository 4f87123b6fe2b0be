package io.troupe.lsm.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.lsm.Store;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.testkit.TestProbe;
import org.apache.pekko.testkit.javadsl.TestKit;

/** A restartable ActorSystem with its store in a directory. */
public final class PersistenceTestNode implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final Path directory;
  private final Config overrides;
  private ActorSystem system;

  private PersistenceTestNode(Path directory, Config overrides) {
    this.directory = directory;
    this.overrides = overrides;
    this.system = start();
  }

  public static PersistenceTestNode in(Path directory) {
    return in(directory, "");
  }

  /** Starts a node with test-specific configuration. */
  public static PersistenceTestNode in(Path directory, String overrides) {
    return new PersistenceTestNode(directory, ConfigFactory.parseString(overrides));
  }

  private ActorSystem start() {
    return ActorSystem.create(
        "node",
        overrides
            .withFallback(LsmPluginConfig.forDirectory(directory))
            .withFallback(
                ConfigFactory.parseString(
                    """
                    lsm-journal.store { wal-segment-size = 1MiB, memtable-size = 2MiB, reserve = 8MiB }
                    pekko.persistence.publish-plugin-commands = on
                    pekko.test.single-expect-default = 15s
                    pekko.actor {
                      allow-java-serialization = off
                      serializers.refs = "io.troupe.lsm.pekko.RefSerializer"
                      serialization-bindings {
                        "io.troupe.lsm.pekko.RefSerializer$Payload" = refs
                      }
                    }
                    """))
            .withFallback(ConfigFactory.load()));
  }

  public void restart() {
    close();
    system = start();
  }

  @Override
  public void close() {
    TestKit.shutdownActorSystem(
        system, scala.jdk.javaapi.DurationConverters.toScala(TIMEOUT), true);
  }

  public ActorSystem system() {
    return system;
  }

  public Store store() {
    return LsmStores.get(system).store();
  }

  PersistencePluginSharedStore shared() {
    return LsmStores.get(system)
        .shared(system.settings().config().getConfig("lsm-journal.journal"));
  }

  public ActorRef journal() {
    return Persistence.get(system).journalFor("", ConfigFactory.empty());
  }

  public ActorRef snapshots() {
    return Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty());
  }

  public TestProbe probe() {
    return new TestProbe(system);
  }
}
