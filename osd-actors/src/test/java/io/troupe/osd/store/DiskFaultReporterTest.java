package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.testkit.LogbackLoggers;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Clients only see EIO, so the OSD must log the cause without flooding its log. */
@Isolated("it reads the log")
final class DiskFaultReporterTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final MemorySegment BLOCK = MemorySegment.ofArray(new byte[4096]);

  private final Logger log = LogbackLoggers.of(DiskFaultReporter.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final SimObjectStore store = new SimObjectStore();

  DiskFaultReporterTest() throws IOException {}

  @BeforeEach
  void listen() {
    log.setLevel(Level.ERROR);
    log.setAdditive(false);
    lines.start();
    log.addAppender(lines);
  }

  @AfterEach
  void detachAppender() {
    log.detachAppender(lines);
    log.setAdditive(true);
    log.setLevel(null);
  }

  @Test
  void failedSegmentSyncIsLoggedOnceForAllFiles() throws ObjectStoreException {
    FileDataHandle[] files = new FileDataHandle[20];
    for (int i = 0; i < files.length; i++) {
      files[i] = store.open(new FileId(VOLUME, i + 1));
      files[i].write(0, 0, BLOCK);
    }
    store.failNext();

    for (FileDataHandle f : files) {
      assertThat(f.sync(Durability.SYNC).toCompletableFuture()).isCompletedExceptionally();
    }

    assertThat(lines.list).hasSize(1);
    ILoggingEvent line = lines.list.getFirst();
    assertThat(line.getFormattedMessage()).contains("segment ", "cannot be synced", "injected");
    assertThat(line.getThrowableProxy()).isNull();
  }

  @Test
  void failedWriteIsLoggedAgainAfterAnHour() throws ObjectStoreException {
    FileDataHandle f = store.open(new FileId(VOLUME, 1));
    for (int i = 0; i < 3; i++) {
      store.failNext();
      assertThatThrownBy(() -> f.write(0, 0, BLOCK)).isInstanceOf(ObjectStoreException.class);
    }
    assertThat(lines.list).hasSize(1);

    store.advanceTime(Duration.ofMinutes(61));
    store.failNext();
    assertThatThrownBy(() -> f.write(0, 0, BLOCK)).isInstanceOf(ObjectStoreException.class);

    assertThat(lines.list).hasSize(2);
    f.release();
  }
}
