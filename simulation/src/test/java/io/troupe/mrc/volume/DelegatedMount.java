package io.troupe.mrc.volume;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.delegation.Rule;
import io.troupe.gateway.delegation.Writes;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.NoCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One mount of a {@link DelegationSim}: the real {@link Mrc} and {@link Holder} over a network that
 * loses, doubles and delays. It has one file open, and a kernel that keeps the file's owner and is
 * slow to drop it.
 */
final class DelegatedMount extends NoCluster implements Writes, OuterCache {
  private static final PartitionId PARTITION = DelegatingMrc.PARTITION;
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final DirectoryView VIEW =
      new DirectoryView(ViewVersion.NONE, List.of(), List.of(), Optional.empty(), Protocol.NEWEST);

  private final SimEvents events;
  private final DelegatingMrc server;
  final Holder holder;
  private final Mrc mrc;

  /** Nothing comes through before that. */
  long cutUntil;

  /** Its kernel drops nothing before that, and it does not say that it has. */
  long stuckUntil;

  private long written;
  private long reported;
  private int kernelOwner;
  private long kernelUntil;
  int answeredHere;

  DelegatedMount(long id, SimEvents events, DelegatingMrc server, Set<Rule> rules) {
    this.events = events;
    this.server = server;
    ActorRef<SessionEvent> session = SimRefs.to(event -> send(() -> heard(event)));
    this.holder =
        new Holder(
            new Holder.Around(id, PARTITION.volume(), this, events, events, () -> session, this),
            rules);
    this.mrc =
        new Mrc(this, new Retry(events, Duration.ofSeconds(30)), MetadataDurability.INTERVAL)
            .heldBy(holder);
    holder.takeFor(this);
  }

  private void heard(SessionEvent event) {
    SessionEvent.Recalled r = (SessionEvent.Recalled) event;
    holder.recalled(r.partition(), r.recall());
  }

  // ---- the network

  private void send(Runnable arrives) {
    send(true, arrives);
  }

  private void send(boolean mayDouble, Runnable arrives) {
    int fate = events.random.nextInt(50);
    for (int i = fate == 0 ? 0 : fate == 1 && mayDouble ? 2 : 1; i > 0; i--) {
      events.within(
          events.oneIn(60) ? 1_500 : events.oneIn(6) ? 30 : 2,
          () -> {
            if (events.nanos() >= cutUntil) {
              arrives.run();
            }
          });
    }
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    VolumeCommand asked = command.apply(SimRefs.to(result -> send(() -> answer.complete(result))));
    VolumeCommand.Asked sent =
        asked instanceof VolumeCommand.RenewTerm c // with room for few
            ? new VolumeCommand.RenewTerm(
                c.holder(), c.number(), c.session(), 1, c.heard(), c.done(), c.replyTo())
            : (VolumeCommand.Asked) asked;
    // A connection doubles nothing, and changes count on that: a failure is not remembered.
    send(!(sent instanceof VolumeCommand.Once), () -> server.ask(sent));
    events.after(SECOND, () -> answer.complete(Result.failed(Errno.EAGAIN)));
    return answer;
  }

  @Override
  public DirectoryView view() {
    return VIEW;
  }

  // ---- calls

  private <T> CompletionStage<Result<T>> here(Result<T> result) {
    answeredHere++;
    return CompletableFuture.completedFuture(result);
  }

  CompletionStage<Result<Attributes>> lookup(Name name) {
    OptionalLong target = holder.target(ROOT, name);
    if (target.equals(OptionalLong.of(0))) {
      return here(Result.failed(Errno.ENOENT));
    }
    Optional<Attributes> held =
        target.isPresent() ? holder.attributes(target.getAsLong()) : Optional.empty();
    return held.isPresent()
        ? here(Result.ok(held.get()))
        : mrc.read(PARTITION, r -> new VolumeCommand.Lookup(ROOT, name, r));
  }

  CompletionStage<Result<DirectoryPage>> list() {
    return mrc.read(PARTITION, r -> new VolumeCommand.ReadDirectory(ROOT, 0, 10, r));
  }

  CompletionStage<Result<Attributes>> stat() {
    Optional<Attributes> held = holder.attributes(server.file);
    CompletionStage<Result<Attributes>> found =
        held.isPresent()
            ? here(Result.ok(held.get()))
            : mrc.read(PARTITION, r -> new VolumeCommand.GetAttributes(server.file, r));
    return found.thenApply(r -> r.map(this::overlay).map(this::shown));
  }

  <T> CompletionStage<Result<T>> change(
      Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return mrc.once(PARTITION, command);
  }

  /** Completes with whether it has told nobody. */
  CompletionStage<Result<Boolean>> write(long end) {
    written = Math.max(written, end);
    return holder.writesAlone(server.file)
        ? here(Result.ok(true))
        : report(false).thenApply(r -> r.map(a -> false));
  }

  private CompletionStage<Result<Attributes>> report(boolean handsBack) {
    long size = written;
    FileTime now = FileTime.of(events.instant());
    return this.<Attributes>change(
            r -> new VolumeCommand.ReportSize(server.file, 0, size, now, false, r, handsBack))
        .thenApply(
            r ->
                r.map(
                    a -> {
                      reported = Math.max(reported, size);
                      return a;
                    }));
  }

  @Override
  public CompletionStage<?> handBack(long inode) {
    return inode == server.file && written > reported
        ? report(true)
        : CompletableFuture.completedFuture(Done.DONE);
  }

  @Override
  public List<Long> files() {
    return List.of(server.file);
  }

  @Override
  public boolean hasFiles() {
    return true;
  }

  @Override
  public Attributes overlay(Attributes a) {
    return a.withSize(Math.max(a.sizeBytes(), written), 0);
  }

  // ---- the kernel

  private Attributes shown(Attributes a) {
    long valid = Math.min(SECOND.toNanos(), holder.validNanos(a));
    if (valid > 0) {
      kernelOwner = a.uid();
      kernelUntil = events.nanos() + valid;
    }
    return a;
  }

  /** What it would show of the file now. */
  OptionalInt kernelOwner() {
    return events.nanos() < kernelUntil ? OptionalInt.of(kernelOwner) : OptionalInt.empty();
  }

  @Override
  public CompletionStage<Void> recalled(List<Long> subjects, boolean changed) {
    return subjects.contains(server.file) ? lost(0) : CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> lost(int partition) {
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    events.after(
        Duration.ofNanos(Math.max(0, stuckUntil - events.nanos())),
        () ->
            events.within(
                events.oneIn(8) ? 1_000 : 5,
                () -> {
                  kernelUntil = 0;
                  dropped.complete(null);
                }));
    return dropped;
  }

  @Override
  public String toString() {
    return "mount " + holder.id();
  }
}
