package io.troupe.mrc.file;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import io.troupe.mrc.placement.SpanPlanner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** The File entities of a simulated MRC process. Each runs the real {@link FileCore}. */
public final class SimFileEntities {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The process that hosts the entities. Nothing is called back after its death. */
  public interface Host extends Timer {
    void tellVolume(VolumeCommand.Asked command);

    void tellReplica(OsdId osd, FileId file, ReplicaCommand command);

    <T> ActorRef<T> replyTo(Consumer<T> receiver);

    Set<OsdId> stores();
  }

  private final Host host;
  private final Map<FileId, Entity> entities = new HashMap<>();

  public SimFileEntities(Host host) {
    this.host = host;
  }

  public void tell(FileId file, FileCommand command) {
    entities.computeIfAbsent(file, Entity::new).handle(command);
  }

  private final class Entity implements FileServices {
    private final FileId id;
    private final TruncateCoordinator truncates;
    private final FileCore core;

    Entity(FileId id) {
      this.id = id;
      truncates = new TruncateCoordinator(id, this, TIMEOUT);
      core =
          new FileCore(
              truncates, new SimMigrationDriver(truncates, host::stores), this::storesForSpan);
    }

    /** Offers each span all stores but one, which changes from version to version. */
    private List<SpanPlanner.Store> storesForSpan(
        ReplicaLocationList layout, OptionalInt redundancy) {
      List<OsdId> stores = new ArrayList<>(host.stores());
      Collections.rotate(stores, layout.version());
      return stores.stream()
          .skip(1)
          .map(s -> new SpanPlanner.Store(s, List.of(s.node()), 0, 1, Long.MAX_VALUE))
          .toList();
    }

    /** Steps read the inode from the Volume, and no migration has a stored goal. */
    void handle(FileCommand command) {
      core.handle(FileState.ABSENT, command);
    }

    @Override
    public <R> CompletionStage<Result<R>> persist(FileStateChange<R> change) {
      return truncates.askVolume(r -> change.toCommand(id.inode(), r));
    }

    @Override
    public void tellSelf(Duration delay, FileCommand.Local message) {
      host.after(delay, () -> handle(message));
    }

    @Override
    public long nanos() {
      return host.nanos();
    }

    @Override
    public <R> CompletionStage<R> askVolume(
        PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
      return ask(limit, r -> host.tellVolume((VolumeCommand.Asked) command.apply(r)));
    }

    @Override
    public <R> CompletionStage<R> askReplica(
        OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
      return ask(limit, r -> host.tellReplica(osd, file, command.apply(r)));
    }
  }

  private <R> CompletionStage<R> ask(Duration limit, Consumer<ActorRef<R>> send) {
    CompletableFuture<R> answer = new CompletableFuture<>();
    host.after(
        limit,
        () -> {
          if (!answer.isDone()) {
            answer.completeExceptionally(new TimeoutException());
          }
        });
    send.accept(host.replyTo(answer::complete));
    return answer;
  }
}
