package io.troupe.gateway.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class BacklogTest {
  private static final XLocSet XLOCS =
      new XLocSet(
          1,
          List.of(
              new ReplicaLocation(
                  new StripingPolicy(4096, 1), List.of(new OsdId(new UUID(3, 4))))));

  /** Encodes only the name, so that the name determines a record's length. */
  private static final class ByName implements BacklogFile.Codec {
    @Override
    public byte[] encode(Deferred change) {
      return ((Deferred.Make) change).name().bytes();
    }

    @Override
    public Deferred decode(byte[] bytes) {
      return make(Long.parseLong(Name.of(bytes).toString()));
    }
  }

  private static Deferred make(long inode) {
    return new Deferred.Make(
        FileTime.EPOCH,
        1,
        Name.of(Long.toString(inode)),
        inode,
        0,
        0,
        Caller.ROOT,
        Optional.of(XLOCS),
        Optional.empty());
  }

  private static Backlog backlog(MemorySegment memory) {
    return new Backlog(BacklogFile.begin(memory, new ByName(), 7), 0);
  }

  private static boolean add(Backlog to, long inode) {
    return to.add(make(inode), List.of(inode), true, 0, number -> {});
  }

  @Property(tries = 200)
  void aSuccessorFindsAllThatWasNotTakenAndNothingElse(@ForAll long seed) {
    Random dice = new Random(seed);
    MemorySegment memory = MemorySegment.ofArray(new long[40]);
    Backlog backlog = backlog(memory);
    List<Deferred> added = new ArrayList<>();
    int taken = 0;
    for (int step = 0; step < 200; step++) {
      long inode = dice.nextLong(Long.MAX_VALUE) >> dice.nextInt(60);
      if (dice.nextInt(8) > 0) {
        if (add(backlog, inode)) {
          added.add(make(inode));
        }
      } else if (backlog.next().isPresent()) {
        taken = dice.nextInt(taken, added.size() + 1);
        var unused = backlog.answered(taken);
      }

      Optional<Backlog.Batch> left = new Backlog(new BacklogFile(memory, new ByName()), 0).next();

      assertThat(left.map(Backlog.Batch::changes).orElse(List.of()))
          .isEqualTo(added.subList(taken, added.size()));
      assertThat(left.map(Backlog.Batch::first).orElse(taken + 1L)).isEqualTo(taken + 1L);
    }
  }

  @Test
  void anOpenIsCountedOnlyWhereItLastsUntilItsBatchAndIsClosedBehindThat() {
    Backlog backlog = backlog(MemorySegment.ofArray(new long[100]));
    List.of(10L, 11L, 12L).forEach(inode -> add(backlog, inode));

    assertThat(backlog.closes(10)).isTrue();
    assertThat(backlog.next().orElseThrow().opens()).containsOnlyKeys(11L, 12L);
    assertThat(backlog.closes(11)).isTrue();
    assertThat(backlog.answered(0).closed()).as("nobody knows whether it is counted").isEmpty();
    assertThat(backlog.next().orElseThrow().opens()).containsOnlyKeys(11L, 12L);

    assertThat(backlog.answered(3))
        .isEqualTo(new Backlog.Over(List.of(10L, 11L, 12L), List.of(11L)));
    assertThat(backlog.closes(12)).isFalse();
  }

  @Test
  void takesNoMoreWhileItsOldestDoesNotGetThrough() {
    Backlog backlog = backlog(MemorySegment.ofArray(new long[100]));
    add(backlog, 10);

    assertThat(
            backlog.add(make(11), List.of(), false, Duration.ofSeconds(2).toNanos(), number -> {}))
        .isFalse();
  }
}
