package io.troupe.mrc.volume;

import io.troupe.actors.session.SessionEvent;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import scala.runtime.BoxedUnit;

/** Actor references backed by callbacks, for simulations that use real messages without actors. */
public final class SimActorRefs {
  private static final RootActorPath ROOT =
      new RootActorPath(Address.apply("pekko", "simulation"), "/");
  private static final ActorPath ANONYMOUS = ROOT.child("somebody");

  private SimActorRefs() {}

  /** Returns a reference that passes each message to the receiver synchronously. */
  public static <T> ActorRef<T> to(Consumer<? super T> receiver) {
    return ref(ANONYMOUS, receiver);
  }

  /** Returns a client's session reference that ignores its events. */
  static ActorRef<SessionEvent> session(String name) {
    return session(name, event -> {});
  }

  /** A client that receives its events. */
  public static ActorRef<SessionEvent> session(String name, Consumer<SessionEvent> receiver) {
    return ref(ROOT.child(name), receiver);
  }

  private static <T> ActorRef<T> ref(ActorPath path, Consumer<? super T> receiver) {
    return new FunctionRef<>(
        path,
        (message, self) -> {
          receiver.accept(message);
          return BoxedUnit.UNIT;
        });
  }
}
