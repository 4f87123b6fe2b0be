package io.troupe.sharding;

import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.jspecify.annotations.Nullable;

/** The newest view of the DIR that this process has seen. Thread-safe; reading it costs nothing. */
public final class Registry implements Extension {
  private static final Id ID = new Id();

  private final NewestView view = new NewestView();
  private volatile List<NodeId> supposedKeepers = List.of();
  private volatile @Nullable NodeId self;
  private volatile Supplier<CompletionStage<DirectoryNews>> asker =
      () -> CompletableFuture.failedFuture(new IllegalStateException("no node of a cluster yet"));

  private Registry() {}

  public static Registry get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public DirectoryView view() {
    return view.get();
  }

  /** The node that this process is. Throws {@link IllegalStateException} before it has joined. */
  public NodeId self() {
    NodeId node = self;
    if (node == null) {
      throw new IllegalStateException("this process is no node of a cluster");
    }
    return node;
  }

  /**
   * The nodes whose majority the directory needs, as far as this process knows; none where nobody
   * said so, and where one node keeps it without a log.
   */
  public List<NodeId> keepers() {
    return view().keepers().map(PartitionRecord::members).orElse(supposedKeepers);
  }

  /** Who kept the directory when this node ran last: counts until the DIR is heard of. */
  public void supposeKeepers(List<NodeId> nodes) {
    supposedKeepers = List.copyOf(nodes);
  }

  /** True unless the DIR says that the node is offline or does not know it. */
  public boolean isOnline(NodeId node) {
    return view().isOnline(node);
  }

  /** True where somebody has said that the node is lost for good. */
  public boolean isGivenUp(NodeId node) {
    return view().service(node).filter(s -> s.record().isGivenUp()).isPresent();
  }

  /**
   * Asks the DIR now; completes with a view no older than this call, or with an {@link
   * io.troupe.actors.errors.FsException} EIO where the DIR does not answer in time.
   */
  public CompletionStage<DirectoryView> refresh() {
    return asker
        .get()
        .thenApply(
            answer -> {
              heard(answer);
              return view();
            });
  }

  /** A view was heard of; it counts unless a newer one is known. */
  public void publish(DirectoryView heard) {
    view.heard(heard);
  }

  void heard(DirectoryNews news) {
    view.heard(news);
  }

  /** Before anything of this node needs to know who it is. */
  void joins(NodeId node) {
    self = node;
  }

  void begin(Supplier<CompletionStage<DirectoryNews>> ask) {
    asker = ask;
  }

  private static final class Id extends ExtensionId<Registry> {
    @Override
    public Registry createExtension(ActorSystem<?> system) {
      return new Registry();
    }
  }
}
