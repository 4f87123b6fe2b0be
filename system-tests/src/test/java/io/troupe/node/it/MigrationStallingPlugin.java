package io.troupe.node.it;

import com.typesafe.config.Config;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/** Stores a migration's goal, but never completes the relocation that follows it. */
public final class MigrationStallingPlugin extends PersistDroppingPlugin {
  static final String STALLED = "stalled the migration of ";

  private volatile boolean hasGoal;

  /** Called by Pekko. */
  public MigrationStallingPlugin(ExtendedActorSystem system, Config config) {
    super(system, config, "File");
  }

  @Override
  Future<Done> intercept(String id, long revision, Object value, String tag) {
    String change = value.toString(); // the types of a File's changes are package-private
    if (change.contains("MigrationSet")) {
      hasGoal = !change.contains("OptionalInt.empty");
    } else if (hasGoal && change.contains("Relocated")) {
      System.out.println(STALLED + id);
      return Promise.<Done>apply().future();
    }
    return store(id, revision, value, tag);
  }
}
