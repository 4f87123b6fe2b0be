package io.troupe.sharding.downing;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * Troupe's eviction provider, which Pekko creates from {@code
 * pekko.cluster.downing-provider-class}.
 */
public final class PinnedDowning extends DowningProvider {
  private final NodeEvictionPolicy.Timeouts timeouts;
  private final Duration margin;

  public PinnedDowning(ActorSystem system) {
    Config config = system.settings().config();
    this.timeouts =
        new NodeEvictionPolicy.Timeouts(
            config.getDuration("troupe.node.down-after"),
            config.getDuration("troupe.node.stuck-after"));
    this.margin = config.getDuration("pekko.cluster.down-removal-margin");
  }

  @Override
  public FiniteDuration downRemovalMargin() {
    return FiniteDuration.create(margin.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(Adapter.props(() -> NodeEvictionActor.create(timeouts)));
  }
}
