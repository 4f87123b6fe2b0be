package io.troupe.gateway.rpc;

import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorPaths;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The {@code replyTo} of a request that travels by a link. The serializer leaves it out, the node
 * puts its own actor in its place, and the answer returns by the link.
 */
public final class ReplyToPlaceholder<T> implements ActorRef<T> {
  private static final long serialVersionUID = 1;

  /** The serializer compares every actor in a request with the placeholder, by its path. */
  private static final ActorPath PATH = ActorPaths.fromString("pekko://troupe/link-reply");

  @Override
  public void tell(T message) {}

  @Override
  public <U extends T> ActorRef<U> narrow() {
    return unsafeUpcast();
  }

  @Override
  @SuppressWarnings("unchecked") // it receives nothing
  public <U> ActorRef<U> unsafeUpcast() {
    return (ActorRef<U>) this;
  }

  @Override
  public ActorPath path() {
    return PATH;
  }

  @Override
  public int compareTo(ActorRef<?> other) {
    return path().compareTo(other.path());
  }
}
