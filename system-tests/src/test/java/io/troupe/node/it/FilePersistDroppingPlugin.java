package io.troupe.node.it;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.LsmDurableStateStore;
import io.troupe.lsm.pekko.LsmDurableStateStoreProvider;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import scala.concurrent.Future;

/** Drops what File entities persist. */
public final class FilePersistDroppingPlugin extends PersistDroppingPlugin {
/** Called by Pekko. */
public FilePersistDroppingPlugin(ExtendedActorSystem system, Config config) { super(system, config, "File"); } }
