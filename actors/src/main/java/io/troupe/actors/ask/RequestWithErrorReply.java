package io.troupe.actors.ask;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import org.apache.pekko.actor.typed.ActorRef;

/** A request that eventually gets a reply, which may be an error. */
public interface RequestWithErrorReply {
  ActorRef<? extends Result<?>> replyTo();

  /** Replies with an error. */
  @SuppressWarnings("unchecked") // a failure is a result of any type
  default void refuse(Errno errno, String detail) {
    ((ActorRef<Result<Done>>) replyTo()).tell(Result.failed(errno, detail));
  }
}
