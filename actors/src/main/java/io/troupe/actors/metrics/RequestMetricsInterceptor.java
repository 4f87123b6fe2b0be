package io.troupe.actors.metrics;

import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Passes each message through a meter, which gives client requests a {@link
 * LatencyRecordingReplyRef}.
 */
public final class RequestMetricsInterceptor<T> extends BehaviorInterceptor<T, T> {
  private final UnaryOperator<T> meter;

  private RequestMetricsInterceptor(Class<T> type, UnaryOperator<T> meter) {
    super(type);
    this.meter = meter;
  }

  public static <T> Behavior<T> around(Behavior<T> entity, Class<T> type, UnaryOperator<T> meter) {
    return Behaviors.intercept(() -> new RequestMetricsInterceptor<>(type, meter), entity);
  }

  @Override
  public Behavior<T> aroundReceive(
      TypedActorContext<T> context, T message, ReceiveTarget<T> entity) {
    return entity.apply(context, meter.apply(message));
  }
}
