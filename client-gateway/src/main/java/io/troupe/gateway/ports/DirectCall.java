package io.troupe.gateway.ports;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.relay.DirectAnswer;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.link.RequestLink;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** One request by a client's own connection. */
final class DirectCall {
  /** What a node answers that does not serve it, or not yet, or does not reach who does. */
  private static final Set<Errno> NOT_SERVED =
      EnumSet.of(Errno.EAGAIN, Errno.EREMCHG, Errno.ETIMEDOUT);

  private DirectCall() {}

  /** Fails with a {@link TimeoutException} itself, or when the connection ends. */
  static <R> CompletableFuture<DirectAnswer> ask(
      LinkContext context,
      RequestLink link,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit) {
    KryoSerializer serializer = context.serializer();
    ActorRef<R> asker = new ReplyPlaceholder<>();
    long begun = System.nanoTime();
    CompletableFuture<byte[]> answer =
        link.ask(serializer.toBinary(command.apply(asker), asker), limit);
    Runnable cancelTimer =
        context.schedule(
            limit,
            () -> {
              if (answer.completeExceptionally(new TimeoutException("no answer"))
                  && link.heardAt() - begun < 0) {
                link.close(); // packets may be lost on this way only
              }
            });
    // Of its own: who asks looks for the failure itself, and a dependent stage would wrap it.
    CompletableFuture<DirectAnswer> read = new CompletableFuture<>();
    var unused =
        answer.whenComplete(
            (bytes, failure) -> {
              cancelTimer.run();
              if (failure != null) {
                read.completeExceptionally(failure);
                return;
              }
              try {
                read.complete((DirectAnswer) serializer.fromBinary(bytes));
              } catch (RuntimeException e) { // of a newer node, perhaps
                read.completeExceptionally(e);
              }
            });
    return read;
  }

  static boolean isInVain(DirectAnswer found) {
    return found.answer() instanceof Result.Failed<?> f && NOT_SERVED.contains(f.errno());
  }

  /** Hands on what it came to. */
  @SuppressWarnings("unchecked") // a command is answered as its replyTo wants it
  static <R> void complete(
      CompletableFuture<R> asked, @Nullable DirectAnswer found, @Nullable Throwable failure) {
    if (found == null) {
      asked.completeExceptionally(failure);
    } else {
      asked.complete((R) found.answer());
    }
  }
}
