package io.troupe.mrc.volume;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Attempt;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.Claims;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.delegation.Rule;
import io.troupe.mrc.namespace.Lack;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Records;
import io.troupe.mrc.namespace.Replay;
import io.troupe.mrc.namespace.Tree;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.time.Clock;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Wraps the {@link Batches} of a partition without open files, for tests. */
final class SimBatches {
  private static final VolumeSettings SETTINGS =
      new VolumeSettings(
          256,
          10_000,
          100,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          10,
          10);

  private final Batches batches;
  private final Always tenure = new Always();
  private Room room = Room.THERE;

  /**
   * Creates a batcher whose commits the caller completes or fails.
   *
   * @param commits receives the batches to write
   */
  SimBatches(
      PartitionId partition,
      Records records,
      FilePlacement placing,
      DirectoryPlacement directories,
      Clock clock,
      Consumer<List<RecordChange>> commits) {
    this.batches =
        new Batches(
            partition,
            SETTINGS,
            records,
            placing,
            directories,
            tenure,
            clock,
            new Attempts(),
            new NothingOpen(),
            new Grants(
                new Grants.Port() {
                  @Override
                  public void recall(ActorRef<SessionEvent> session, Recall recall) {
                    throw new AssertionError("nobody holds anything");
                  }

                  @Override
                  public void released(long holder) {}

                  @Override
                  public void gone(long holder) {
                    throw new AssertionError("nobody has a term");
                  }
                },
                new Claims(
                    SETTINGS.claimTimeout(), () -> 0, EnumSet.allOf(Rule.class), holder -> {}),
                () -> 0,
                0,
                EnumSet.allOf(Rule.class)),
            new Batches.Lender() {
              @Override
              public void find(Lack lack, Consumer<Lent.Verdict> answer) {
                settle(lack.account());
              }

              @Override
              public void pause(LongConsumer action) {
                throw new AssertionError("there is no quota");
              }

              @Override
              public void settle(Account account) {
                throw new AssertionError("there is no quota");
              }
            },
            () -> {},
            new Batches.Port() {
              @Override
              public Room room() {
                return room;
              }

              @Override
              public void commit(VolumeEvent event) {
                commits.accept(event.changes());
              }

              @Override
              public void holdsChanged() {}

              @Override
              public void discarded(List<Tree.Garbage> files) {}
            });
  }

  /** Queues a change as a transaction does. */
  <T> void change(Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    batches.add(QueuedChange.certain(change, answer));
  }

  /** Queues a change as a retrying client does. */
  void ask(
      Attempt attempt,
      Function<NamespaceChange, Result<Attributes>> change,
      Consumer<Result<Attributes>> answer) {
    batches.add(QueuedChange.growing(change, answer).once(attempt, Replay.ATTRIBUTES));
  }

  void whenCertain(Runnable action, Optional<Consumer<String>> refuse) {
    batches.whenCertain(action, refuse);
  }

  /** Another member is about to serve. */
  void handOver() {
    tenure.handsOver = true;
  }

  void room(Room now) {
    room = now;
  }

  void giveUp(String why) {
    batches.giveUp(why);
  }

  void committed() {
    batches.committed();
  }

  void failed() {
    batches.failed();
  }

  void recovered(long highest) {
    batches.recovered(highest);
  }

  static final class NothingOpen implements Batches.Openers {
    @Override
    public void batchBegins() {}

    @Override
    public boolean mayBeOpen(long inode) {
      return false;
    }

    @Override
    public void goWithBatch(Set<Long> inodes) {}

    @Override
    public void unlinked(long inode) {}

    @Override
    public void batchEnded() {}
  }
}
