package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.succession.UnsyncedLog;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** The messages of a {@link VolumeGatewayActor}. They never leave the process. */
sealed interface GatewayCommand extends NoSerializationVerificationNeeded {
  /** A request of the FUSE bridge, the Java client or NIO. */
  record Ask<T>(GatewayRequest<T> request, PendingCall<Result<T>> replyTo)
      implements GatewayCommand {}

  /** See {@link GatewayMailbox#forward}. */
  record Administer<T>(AdminRequest request, PendingCall<T> replyTo) implements GatewayCommand {}

  /** A server has replied or timed out, or work outside the actor has ended. */
  record Replied<T>(CompletableFuture<T> request, T value, @Nullable Throwable failure)
      implements GatewayCommand {}

  /** Continues work that has waited for a timer, for memory or for its turn. */
  record Resume(Runnable continuation) implements GatewayCommand {}

  /** A message for the {@link OpenVolumeLifecycle}. It has no reply. */
  sealed interface Notification extends GatewayCommand {}

  record JoinSnapshots() implements Notification {}

  record AttachUnsyncedLog(UnsyncedLog log, Set<Long> openInodes) implements Notification {}

  /** A recall, or another event from an MRC. */
  record EventReceived(SessionEvent event) implements Notification {}

  record CloseStream(long handle, Object stream) implements Notification {}

  record Tick() implements Notification {}

  record ReplaceSession(ActorRef<SessionEvent> next) implements Notification {}

  record Close() implements Notification {}

  record AbandonUnflushed() implements Notification {}

  /** The client's periodic timer has fired. */
  record ReportDue(ClusterView view) implements GatewayCommand {}

  /** A node without durable sessions has expired the volume's session. */
  record SessionExpired(ActorRef<SessionEvent> former, ActorRef<SessionEvent> next)
      implements GatewayCommand {}

  record Stop() implements GatewayCommand {}
}
