package io.troupe.actors.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedundancyTest {
  private static final List<ErasureCode> CODES =
      IntStream.rangeClosed(2, ErasureCode.MAX_DATA_SHARDS)
          .boxed()
          .flatMap(k -> Stream.of(new ErasureCode(k, 1), new ErasureCode(k, 2)))
          .toList();

  @Test
  void eachNumberStandsForCopiesOrForOneCode() {
    List<Redundancy> all =
        IntStream.range(-200, 200).filter(Redundancy::isValid).mapToObj(Redundancy::new).toList();

    assertThat(all.stream().flatMap(r -> r.code().stream()))
        .containsExactlyInAnyOrderElementsOf(CODES);
    assertThat(all.stream().filter(r -> r.code().isEmpty()).map(Redundancy::copies))
        .containsExactly(1, 2, 3, 4, 5, 6, 7);
    assertThat(CODES).allMatch(code -> Redundancy.of(code).code().equals(Optional.of(code)));
    assertThat(Redundancy.of(new ErasureCode(4, 2)).number()).isEqualTo(68);
  }

  @Test
  void aCodeNeedsOsdsForItsShardsAndForAMajorityOfCopies() {
    assertThat(
            Stream.of("2+1", "4+1", "2+2", "4+2").map(ErasureCode::parse).map(ErasureCode::minOsds))
        .containsExactly(3, 5, 5, 6);
  }

  @Test
  void parsesWhatItPrints() {
    assertThat(CODES).allMatch(code -> ErasureCode.parse(code.toString()).equals(code));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "4",
        "4+",
        "4-1",
        "-4+1",
        "4+1+1",
        "1+1",
        "17+1",
        "4+0",
        "4+3",
        "99999999999+1"
      })
  void refusesOtherCodesWithAnExample(String text) {
    assertThatThrownBy(() -> ErasureCode.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("as in 4+1");
  }

  @Test
  void theNumberOfASetNamesItsCode() {
    List<ReplicaSet> sets = new ArrayList<>();
    for (int round = 0; round < 2; round++) {
      for (Optional<ErasureCode> code :
          Stream.concat(CODES.stream().map(Optional::of), Stream.of(Optional.<ErasureCode>empty()))
              .toList()) {
        int number = ReplicaSet.nextNumber(sets, code).orElseThrow();
        sets.add(set(number));

        assertThat(ReplicaSet.codeOf(number)).isEqualTo(code);
        assertThat(ReplicaSet.ofLog(ReplicaSet.log(number)))
            .isEqualTo(OsdId.ofSet(number).set())
            .isEqualTo(number);
      }
    }

    assertThat(sets)
        .extracting(ReplicaSet::number)
        .doesNotHaveDuplicates()
        .contains(1, 2, 24_001, 56_002);
  }

  @Test
  void theNumbersOfOneCodeDoNotRunIntoThoseOfAnother() {
    assertThat(ReplicaSet.nextNumber(List.of(set(24_999)), Optional.of(new ErasureCode(4, 1))))
        .isEmpty();
    assertThat(ReplicaSet.nextNumber(List.of(set(19_999)), Optional.empty())).isEmpty();
  }

  private static ReplicaSet set(int number) {
    return new ReplicaSet(
        number, PartitionRecord.first(List.of(new NodeId(new UUID(0, 1)))), false, List.of(), 0);
  }
}
