package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.Name;
import io.troupe.gateway.fs.ClosedFileHistory.Found;
import io.troupe.gateway.fs.ClosedFileHistory.Path;
import io.troupe.gateway.fs.ClosedFileHistory.Session;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Checks that the checker of {@link ClosedFileSim} tells a loss from a legitimate change. */
final class ClosedFileHistoryTest {
  private static final long INODE = 7;
  private static final Path A = new Path(1, Name.of("a"));
  private static final Path B = new Path(1, Name.of("b"));

  private final AtomicLong clock = new AtomicLong();
  private final ClosedFileHistory history = new ClosedFileHistory(clock::incrementAndGet, false);

  private byte[] store(int mount, Path path) {
    Session session = history.begin(mount, path);
    history.created(session, INODE);
    byte[] data = history.write(session, 0, 4);
    history.closed(session, false);
    return data;
  }

  private void assertLost(Found... files) {
    assertThatThrownBy(() -> history.checkEnd(List.of(files))).hasMessageContaining("has lost");
  }

  @Test
  void onlyAConcurrentTruncateExplainsZeros() {
    store(0, A);
    Session appender = history.begin(0, A);
    history.found(appender, INODE);
    byte value = history.write(appender, 4, 5)[0];
    byte[] withHole = {0, 0, 0, 0, value};
    assertThatThrownBy(() -> history.checkRead(INODE, withHole)).hasMessageContaining("nobody");

    Session truncater = history.begin(1, A);
    history.found(truncater, INODE);
    history.end(history.truncate(truncater));

    assertThatCode(() -> history.checkRead(INODE, withHole)).doesNotThrowAnyException();
  }

  @Test
  void aFileMayHaveAnyNameButMustBeWhole() {
    byte[] data = store(0, A);

    assertThat(history.checkEnd(List.of(new Found("/lost+found/a", INODE, data)))).isOne();
    assertLost(new Found("/a", INODE, new byte[] {data[0]}));
    assertLost();
  }

  @Test
  void onlyTheWritersCrashBeforeASyncExcusesALoss() {
    store(0, A);
    history.machineDied(1);
    assertLost();

    history.machineDied(0);
    assertThat(history.checkEnd(List.of())).isZero();

    store(0, B);
    history.synced(0, clock.incrementAndGet());
    history.machineDied(0);
    assertLost();
  }

  @Test
  void onlyALaterRemovalExcusesALoss() {
    history.end(history.unlink(A));
    store(0, A);
    history.end(history.rename(A, B));
    assertLost();

    history.end(history.unlink(B));

    assertThat(history.checkEnd(List.of())).isZero();
  }

  @Test
  void anEarlierWriteMustNotReplaceALaterOne() {
    byte[] earlier = store(0, A);
    byte[] later = store(1, A);

    assertThat(history.checkEnd(List.of(new Found("/a", INODE, later)))).isEqualTo(2);
    assertLost(new Found("/a", INODE, earlier));
  }
}
