package io.troupe.gateway.ports;

import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.NewestView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * From outside of the cluster, through a {@link Conduit}. The view is as new as the last {@link
 * #refresh}, which also finds the gateway again after it was away.
 */
public final class OutsidePort implements ClusterPort {
  private volatile boolean closed;
  private final Conduit conduit;
  private final Optional<Grant> grant;
  private final Duration attempt;
  private final Duration timeout;
  private final Duration slowTimeout;
  private final NewestView view;
  private final Map<OsdId, Integer> guesses = new ConcurrentHashMap<>();

  private final Refusals refusals = new Refusals(System::nanoTime);

  public OutsidePort(
      ActorSystem<?> system,
      GatewayLink gateway,
      Duration attempt,
      Duration timeout,
      Duration slowTimeout) {
    this(
        view -> new GatewayConduit(system, gateway, view::get, timeout),
        new NewestView(),
        Optional.empty(),
        attempt,
        timeout,
        slowTimeout);
  }

  /**
   * The port of a client that uses request links only.
   *
   * @param view which the links go by
   */
  public OutsidePort(
      GuestLinks links,
      NewestView view,
      Optional<Grant> grant,
      Duration attempt,
      Duration timeout,
      Duration slowTimeout) {
    this(same -> links, view, grant, attempt, timeout, slowTimeout);
  }

  private OutsidePort(
      Function<NewestView, Conduit> conduit,
      NewestView view,
      Optional<Grant> grant,
      Duration attempt,
      Duration timeout,
      Duration slowTimeout) {
    this.conduit = conduit.apply(view);
    this.view = view;
    this.grant = grant;
    this.attempt = attempt;
    this.timeout = timeout;
    this.slowTimeout = slowTimeout;
  }

  /**
   * Goes another way from now on, if the gateway is found there.
   *
   * @param system asks; the one before is still used for what was asked earlier
   * @return whether it was found
   */
  public CompletionStage<Boolean> moveTo(ActorSystem<?> system, GatewayLink gateway) {
    return conduit instanceof GatewayConduit through
        ? through.moveTo(system, gateway)
        : CompletableFuture.completedFuture(false);
  }

  /** Whoever asks from now on is told that the client is closed. */
  public void close() {
    closed = true;
    conduit.close();
  }

  /**
   * Asks once.
   *
   * @param what may be asked for of its keepers; empty for what goes through the gateway
   * @param behind nodes of which one serves it
   */
  private <R> CompletionStage<R> ask(
      Optional<Object> what,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit,
      List<NodeId> behind) {
    if (closed) {
      return CompletableFuture.failedFuture(new FsException(Errno.EBADF, "the client is closed"));
    }
    return conduit.ask(what, command, limit, behind);
  }

  private List<NodeId> keepers(PartitionId partition) {
    return view.get().partition(partition).map(PartitionRecord::keepers).orElse(List.of());
  }

  private <T> CompletionStage<Result<T>> answered(
      Optional<Object> what,
      Function<ActorRef<Result<T>>, RelayCommand> command,
      Duration limit,
      Errno unanswered,
      String who,
      List<NodeId> behind) {
    CompletionStage<Result<T>> answer = ask(what, command, limit, behind);
    return answer.exceptionally(
        e ->
            e instanceof FsException f
                ? Result.failed(closed ? f.errno() : unanswered, f.detail())
                : Result.failed(unanswered, who + " did not answer in time"));
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(partition);
    return refusal.isPresent()
        ? refusal.get()
        : answered(
            Optional.of(partition),
            r -> new RelayCommand.ToVolume(partition, command.apply(r)),
            attempt,
            Errno.EAGAIN,
            "volume " + partition,
            keepers(partition));
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    Optional<String> why = whyOffline(node, "MRC");
    return why.isPresent()
        ? ClusterPort.unreachable(Errno.EAGAIN, why.get())
        : answered(
            Optional.of(node),
            r -> new RelayCommand.ToMember(node, partition, command.apply(r)),
            attempt,
            Errno.EAGAIN,
            "MRC " + node,
            List.of(node));
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(file.partition());
    return refusal.isPresent()
        ? refusal.get()
        : answered(
            Optional.of(file.partition()),
            r -> new RelayCommand.ToFile(file, command.apply(r)),
            timeout,
            Errno.EAGAIN,
            "file " + file,
            keepers(file.partition()));
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return askReplica(osd, file, command, timeout);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    Optional<String> why = osd.isSet() ? Optional.empty() : whyOffline(osd.node(), "OSD");
    if (why.isPresent()) {
      return ClusterPort.unreachable(Errno.ETIMEDOUT, why.get());
    }
    CompletionStage<Result<T>> answer =
        answered(
            Optional.of(osd),
            r -> new RelayCommand.ToReplica(osd, file, command.apply(r)),
            limit,
            Errno.ETIMEDOUT,
            "OSD " + osd,
            nodeOf(osd).stream().toList());
    return answer.thenApply(
        result -> {
          if (result instanceof Result.Ok<T>) {
            refusals.served(osd);
          }
          return result;
        });
  }

  /** Of a set: who is asked next, since nobody tells a client from outside who serves. */
  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    if (!osd.isSet()) {
      return Optional.of(osd.node());
    }
    List<NodeId> members = members(osd);
    return members.isEmpty()
        ? Optional.empty()
        : Optional.of(members.get(guesses.getOrDefault(osd, 0) % members.size()));
  }

  private List<NodeId> members(OsdId set) {
    return view().set(set.set()).map(s -> s.keepers().keepers()).orElse(List.of());
  }

  @Override
  public List<NodeId> nodesOf(OsdId osd) {
    if (!osd.isSet()) {
      return List.of(osd.node());
    }
    Optional<NodeId> next = nodeOf(osd);
    return Stream.concat(
            next.stream(), members(osd).stream().filter(m -> !next.equals(Optional.of(m))))
        .filter(member -> !refusals.isRefusedBy(osd, member))
        .toList();
  }

  @Override
  public void asked(OsdId osd, NodeId node, boolean refused) {
    if (refused) {
      refusals.refused(osd, node);
    } else {
      refusals.takenIn(osd, node);
    }
  }

  @Override
  public void refused(OsdId osd, NodeId by) {
    if (osd.isSet() && nodeOf(osd).filter(by::equals).isPresent()) {
      guesses.merge(osd, 1, (old, one) -> (old + one) & Integer.MAX_VALUE);
    }
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirectoryCommand> command) {
    return answered(
        Optional.empty(),
        r -> new RelayCommand.ToDirectory(command.apply(r)),
        slowTimeout,
        Errno.EIO,
        "the DIR",
        List.of());
  }

  @Override
  public DirectoryView view() {
    return view.get();
  }

  @Override
  public Optional<Grant> grant() {
    return grant;
  }

  @Override
  public CompletionStage<Result<byte[]>> askGate(FileId file, OptionalInt uid, int rights) {
    Optional<CompletionStage<Result<byte[]>>> refusal = refusal(file.partition());
    return refusal.isPresent()
        ? refusal.get()
        : answered(
            Optional.of(file.partition()),
            r -> new RelayCommand.Use(file, uid, rights, r),
            attempt,
            Errno.EAGAIN,
            "volume " + file.partition(),
            keepers(file.partition()));
  }

  @Override
  public CompletionStage<DirectoryView> refresh() {
    return conduit.prepare().thenCompose(ready -> askView());
  }

  private CompletionStage<DirectoryView> askView() {
    CompletionStage<DirectoryNews> answer =
        ask(
            Optional.empty(),
            r ->
                new RelayCommand.ToDirectory(new DirectoryCommand.GetNews(view.get().version(), r)),
            timeout,
            List.of());
    return answer.thenApply(view::heard);
  }
}
