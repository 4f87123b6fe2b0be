package io.troupe.gateway.rpc;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.sharding.LatestClusterViewHolder;
import io.troupe.sharding.SiteRoundTripMeter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends the requests of a client outside the cluster. Its view is as of the last {@link #refresh}.
 */
public final class RemoteRpcClient implements ClusterRpcClient {
  private static final Object DIR = "DIR";

  private volatile boolean closed;
  private volatile Optional<ClientSiteLocator> sites = Optional.empty();
  private final ClientRequestRouter links;
  private final Optional<ClientKeyPermissions> grant;
  private final Duration attemptTimeout;
  private final Duration timeout;
  private final Duration slowTimeout;
  private final LatestClusterViewHolder view;
  private final ReplicaSetRefusalTracker replicaSetRefusalTracker =
      new ReplicaSetRefusalTracker(System::nanoTime);

  /**
   * Takes ownership of the links.
   *
   * @param view the view that the links use
   */
  public RemoteRpcClient(
      ClientRequestRouter links,
      LatestClusterViewHolder view,
      Optional<ClientKeyPermissions> grant,
      Duration attemptTimeout,
      Duration timeout,
      Duration slowTimeout) {
    this.links = links;
    this.view = view;
    this.grant = grant;
    this.attemptTimeout = attemptTimeout;
    this.timeout = timeout;
    this.slowTimeout = slowTimeout;
  }

  /**
   * Keeps the {@link #topology} current from the next {@link #refresh} on.
   *
   * @param site this client's site; empty for the one that answers fastest
   */
  public void trackSites(String site) {
    sites = Optional.of(new ClientSiteLocator(site, new SiteRoundTripMeter(), System::nanoTime));
  }

  @Override
  public SiteTopology topology() {
    return sites.map(ClientSiteLocator::topology).orElse(SiteTopology.NONE);
  }

  /** Closes the links. Later requests fail with EBADF. */
  public void close() {
    closed = true;
    links.close();
  }

  /** See {@link ClientRequestRouter#ask}. */
  private <R> CompletionStage<R> ask(
      Object group,
      Function<ActorRef<R>, ClientRequestEnvelope> command,
      Duration limit,
      List<NodeId> members) {
    if (closed) {
      return CompletableFuture.failedFuture(new FsException(Errno.EBADF, "the client is closed"));
    }
    return links.ask(group, members, command, limit);
  }

  private List<NodeId> partitionMembers(PartitionId partition) {
    return view.get().partition(partition).map(PartitionRecord::keepers).orElse(List.of());
  }

  private <T> CompletionStage<Result<T>> askForResult(
      Object group,
      Function<ActorRef<Result<T>>, ClientRequestEnvelope> command,
      Duration limit,
      Errno noReplyErrno,
      Supplier<String> target,
      List<NodeId> members) {
    CompletionStage<Result<T>> answer = ask(group, command, limit, members);
    return answer.exceptionally(
        e ->
            e instanceof FsException f
                ? Result.failed(closed ? f.errno() : noReplyErrno, f.detail())
                : Result.failed(noReplyErrno, target.get() + " did not answer in time"));
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(partition);
    return refusal.isPresent()
        ? refusal.get()
        : askForResult(
            partition,
            r -> new ClientRequestEnvelope.ToVolume(partition, command.apply(r)),
            // A change also waits for its commit and for recalls.
            distanceTo(partition).extend(attemptTimeout, 2),
            Errno.EAGAIN,
            () -> "volume " + partition,
            partitionMembers(partition));
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    Optional<String> reason = whyOffline(node, "MRC");
    return reason.isPresent()
        ? ClusterRpcClient.unreachable(Errno.EAGAIN, reason.get())
        : askForResult(
            node,
            r -> new ClientRequestEnvelope.ToMember(node, partition, command.apply(r)),
            attemptTimeout,
            Errno.EAGAIN,
            () -> "MRC " + node,
            List.of(node));
  }

  @Override
  public CompletionStage<Result<NodeActivity>> askActivity(NodeId node) {
    return askForResult(
        node,
        ClientRequestEnvelope.GetActivity::new,
        attemptTimeout,
        Errno.EAGAIN,
        () -> "node " + node,
        List.of(node));
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(file.partition());
    return refusal.isPresent()
        ? refusal.get()
        : askForResult(
            file.partition(),
            r -> new ClientRequestEnvelope.ToFile(file, command.apply(r)),
            timeout,
            Errno.EAGAIN,
            () -> "file " + file,
            partitionMembers(file.partition()));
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
    Optional<String> reason = osd.isSet() ? Optional.empty() : whyOffline(osd.node(), "OSD");
    if (reason.isPresent()) {
      return ClusterRpcClient.unreachable(Errno.ETIMEDOUT, reason.get());
    }
    CompletionStage<Result<T>> answer =
        askForResult(
            osd,
            r -> new ClientRequestEnvelope.ToReplica(osd, file, command.apply(r)),
            limit,
            Errno.ETIMEDOUT,
            () -> "OSD " + osd,
            osd.isSet() ? members(osd) : List.of(osd.node()));
    return answer.thenApply(
        result -> {
          if (result instanceof Result.Ok<T>) {
            replicaSetRefusalTracker.served(osd);
          }
          return result;
        });
  }

  /** For a set, its presumed master. */
  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    if (!osd.isSet()) {
      return Optional.of(osd.node());
    }
    List<NodeId> members = members(osd);
    return members.isEmpty() ? Optional.empty() : Optional.of(links.masters().of(osd, members));
  }

  private List<NodeId> members(OsdId set) {
    return view().set(set.set()).map(s -> s.keepers().keepers()).orElse(List.of());
  }

  @Override
  public List<NodeId> nodesOf(OsdId osd) {
    if (!osd.isSet()) {
      return List.of(osd.node());
    }
    List<NodeId> members = members(osd);
    return (members.isEmpty() ? members : links.masters().inOrder(osd, members))
        .stream().filter(member -> !replicaSetRefusalTracker.isRefusedBy(osd, member)).toList();
  }

  @Override
  public void asked(OsdId osd, NodeId node, boolean refused) {
    if (refused) {
      replicaSetRefusalTracker.refused(osd, node);
    } else {
      replicaSetRefusalTracker.accepted(osd, node);
    }
  }

  @Override
  public void refused(OsdId osd, NodeId refusingNode) {
    List<NodeId> members = osd.isSet() ? members(osd) : List.of();
    if (!members.isEmpty() && links.masters().of(osd, members).equals(refusingNode)) {
      links.masters().skip(osd, members, refusingNode);
    }
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirServiceCommand> command) {
    return askForResult(
        DIR,
        r -> new ClientRequestEnvelope.ToDirectory(command.apply(r)),
        slowTimeout,
        Errno.EIO,
        () -> "the DIR",
        List.of());
  }

  @Override
  public ClusterView view() {
    return view.get();
  }

  @Override
  public Optional<ClientKeyPermissions> grant() {
    return grant;
  }

  @Override
  public CompletionStage<Result<byte[]>> askGate(
      FileId file, OptionalInt uid, int rights, int snapshot) {
    Optional<CompletionStage<Result<byte[]>>> refusal = refusal(file.partition());
    return refusal.isPresent()
        ? refusal.get()
        : askForResult(
            file.partition(),
            r -> new ClientRequestEnvelope.Use(file, uid, rights, r, snapshot),
            attemptTimeout,
            Errno.EAGAIN,
            () -> "volume " + file.partition(),
            partitionMembers(file.partition()));
  }

  @Override
  public CompletionStage<ClusterView> refresh() {
    CompletionStage<ClusterViewDelta> answer =
        ask(
            DIR,
            r ->
                new ClientRequestEnvelope.ToDirectory(
                    new DirServiceCommand.GetNews(view.get().version(), r, true)),
            timeout,
            List.of());
    return answer.thenApply(
        news -> {
          ClusterView updated = view.update(news);
          sites.ifPresent(
              locator ->
                  locator.onView(
                      updated,
                      () ->
                          askForResult(
                              DIR,
                              r ->
                                  new ClientRequestEnvelope.ToDirectory(
                                      new DirServiceCommand.GetSites(r)),
                              timeout,
                              Errno.EIO,
                              () -> "the DIR",
                              List.of())));
          return updated;
        });
  }
}
