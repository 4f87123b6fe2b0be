package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.group.GroupRanges;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.LongRange;

/** Checks that the ranges of different ids are disjoint, even if one id is a prefix of another. */
final class PersistenceRangesTest {
  private static final List<String> PLAIN =
      List.of(
          EventJournalIndexLayout.HIGHEST,
          EventJournalIndexLayout.DELETED,
          DurableStateIndexLayout.STATES);

  /** Generates short ids from a small alphabet that includes NUL, which is escaped. */
  @Provide
  Arbitrary<String> ids() {
    return Arbitraries.strings()
        .withChars('\0', '\u0001', 'a', '|', 'ö', '\uffff')
        .ofMinLength(1)
        .ofMaxLength(3);
  }

  @Property
  void holdTheKeysOfTheirIdsAndNoOthers(
      @ForAll("ids") String owner,
      @ForAll("ids") String id,
      @ForAll @LongRange(min = 0) long number) {
    byte[] numbered = PersistenceKeyCodec.numbered(id, number);
    byte[] plain = PersistenceKeyCodec.plain(id);

    List<GroupRanges.Owned> one = PersistenceRanges.ofId(owner);
    List<GroupRanges.Owned> all = PersistenceRanges.ofPrefix(owner);

    assertThat(holds(one, EventJournalIndexLayout.EVENTS, numbered)).isEqualTo(id.equals(owner));
    assertThat(holds(all, EventJournalIndexLayout.EVENTS, numbered))
        .isEqualTo(id.startsWith(owner));
    for (String index : PLAIN) {
      assertThat(holds(one, index, plain)).isEqualTo(id.equals(owner));
      assertThat(holds(all, index, plain)).isEqualTo(id.startsWith(owner));
    }
  }

  private static boolean holds(List<GroupRanges.Owned> ranges, String index, byte[] key) {
    return ranges.stream().anyMatch(o -> o.index().equals(index) && o.range().contains(key));
  }
}
