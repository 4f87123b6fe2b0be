package io.troupe.bench.age;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AgeScheduleTest {
  private static final int MAX_MEBIBYTES = 448;

  private static Stream<AgeSchedule> schedules() {
    return IntStream.range(0, 200).mapToObj(seed -> new AgeSchedule(seed, MAX_MEBIBYTES));
  }

  @Test
  void everyRoundHasEveryWorkAndEveryEvent() {
    assertThat(schedules().flatMap(s -> Stream.of(s.nextRound(), s.nextRound())))
        .allSatisfy(
            round -> {
              assertThat(round)
                  .extracting(AgeSchedule.Step::work)
                  .contains(AgeSchedule.Work.values());
              assertThat(round)
                  .extracting(AgeSchedule.Step::event)
                  .contains(AgeSchedule.Event.values());
            });
  }

  @Test
  void aLossIsNextToItsReplacement() {
    assertThat(schedules())
        .allSatisfy(
            schedule ->
                assertThat(schedule.nextRound())
                    .extracting(AgeSchedule.Step::event)
                    .containsSequence(AgeSchedule.Event.ADD_DISK, AgeSchedule.Event.LOSE_DISK)
                    .containsSequence(
                        AgeSchedule.Event.LOSE_MACHINE, AgeSchedule.Event.ADD_MACHINE));
  }

  @Test
  void aSeedRepeatsItsStepsAndOtherSeedsChangeTheirOrder() {
    assertThat(new AgeSchedule(7, MAX_MEBIBYTES).nextRound())
        .isEqualTo(new AgeSchedule(7, MAX_MEBIBYTES).nextRound());
    assertThat(
            schedules()
                .map(s -> s.nextRound().stream().map(AgeSchedule.Step::describe).toList())
                .distinct())
        .hasSizeGreaterThan(30);
  }

  @Test
  void threeCopiesCanFillTheDisksHoweverOftenOneIsReplaced() {
    AgeSchedule schedule = new AgeSchedule(1, MAX_MEBIBYTES);
    List<Integer> disks = schedule.diskMebibytes();
    int sum = disks.stream().mapToInt(size -> size).sum();

    assertThat(disks)
        .doesNotHaveDuplicates()
        .allSatisfy(
            first ->
                assertThat(Stream.iterate(first, schedule::successorMebibytes).limit(100))
                    .isSorted()
                    .allMatch(size -> 2 * size <= sum - first));
  }
}
