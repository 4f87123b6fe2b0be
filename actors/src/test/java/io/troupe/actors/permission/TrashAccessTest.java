package io.troupe.actors.permission;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class TrashAccessTest {
  private static final int DIRECTORY_OWNER = 1;
  private static final int FILE_OWNER = 2;
  private static final long REMOVED_SECOND = 100;

  private static TrashEntry entry(long writtenSecond) {
    FileTime time = new FileTime(writtenSecond, 0);
    Attributes file =
        new Attributes(
            9, FileType.REGULAR.bits() | 0644, 0, FILE_OWNER, 0, 0, 1, 0, time, time, time);
    return new TrashEntry(Name.of("f"), 9, REMOVED_SECOND * 1_000_000, DIRECTORY_OWNER, time)
        .with(Optional.of(file), false);
  }

  private static TrashAccess of(int uid) {
    return new TrashAccess(
        new UserIdentity("user", other -> other == uid, _ -> false), FileId.ROOT_INODE);
  }

  @Test
  void theDirectorysOwnerGetsNoDataThatWasWrittenAfterTheRemoval() {
    assertThat(of(DIRECTORY_OWNER).permits(entry(REMOVED_SECOND - 1))).isTrue();
    assertThat(of(DIRECTORY_OWNER).permits(entry(REMOVED_SECOND + 1))).isFalse();
    assertThat(of(FILE_OWNER).permits(entry(REMOVED_SECOND + 1))).isTrue();
  }

  @Test
  void anotherUserLearnsOnlyTheTime() {
    assertThat(of(3).filter(new TrashPage(List.of(entry(0)), 0, 7)))
        .isEqualTo(new TrashPage(List.of(), REMOVED_SECOND * 1_000_000, 7));
  }
}
