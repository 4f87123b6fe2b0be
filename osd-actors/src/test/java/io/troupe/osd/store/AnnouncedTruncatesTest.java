package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class AnnouncedTruncatesTest {
  private static final Duration AGE = Duration.ofSeconds(10);

  private Instant now = Instant.EPOCH;

  private static FileId file(long inode) {
    return new FileId(new VolumeId(new UUID(1, 1)), inode);
  }

  @Test
  void aLateAnnouncementDoesNotHideANewerOne() {
    AnnouncedTruncates truncates = new AnnouncedTruncates(() -> now, true);

    truncates.add(file(2), 4);
    truncates.add(file(2), 3);

    assertThat(truncates.rulesOut(file(2), 3, AGE)).isFalse();
    assertThat(truncates.rulesOut(file(2), 4, AGE)).isTrue();
    assertThat(truncates.rulesOut(file(3), 0, AGE)).isTrue();
  }

  @Test
  void rulesNothingOutForTheTimeAroundARestart() {
    AnnouncedTruncates truncates = new AnnouncedTruncates(() -> now, false);

    now = now.plus(AnnouncedTruncates.MAX_COMMIT_DELAY).plus(AGE);

    assertThat(truncates.rulesOut(file(2), 0, AGE)).isFalse();
    assertThat(truncates.rulesOut(file(2), 0, AGE.minusSeconds(1))).isTrue();
  }

  @Test
  void doesNotRuleOutAnEvictedAnnouncement() {
    AnnouncedTruncates truncates = new AnnouncedTruncates(() -> now, true);

    for (int i = 0; i <= AnnouncedTruncates.MAX_FILES; i++) {
      truncates.add(file(2L + i), 1);
    }

    assertThat(truncates.rulesOut(file(2), 0, AGE)).isFalse();
  }
}
