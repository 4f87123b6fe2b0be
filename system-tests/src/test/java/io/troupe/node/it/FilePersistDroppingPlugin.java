package io.troupe.node.it;

import com.typesafe.config.Config;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Drops what File entities persist. */
public final class FilePersistDroppingPlugin extends PersistDroppingPlugin {
  /** Called by Pekko. */
  public FilePersistDroppingPlugin(ExtendedActorSystem system, Config config) {
    super(system, config, "File");
  }
}
