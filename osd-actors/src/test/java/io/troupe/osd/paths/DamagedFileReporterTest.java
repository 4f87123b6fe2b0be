package io.troupe.osd.paths;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.testkit.LogbackLoggers;
import io.troupe.testkit.TestConditionPoller;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it reads the log")
final class DamagedFileReporterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final RegisteredVolume VOLUME =
      new RegisteredVolume(
          new VolumeId(new UUID(1, 2)),
          "home",
          new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
          List.of(PartitionRecord.first(List.of(new NodeId(new UUID(3, 4))))),
          VolumeRecord.State.ACTIVE);

  /** Puts each file in the root directory and names it after its inode number. */
  private static final class FakeMrcClient implements DamagedFileReporter.MrcClient {
    private int unknown;

    /**
     * Creates the fake.
     *
     * @param unknown number of initial lookups that do not find the volume
     */
    FakeMrcClient(int unknown) {
      this.unknown = unknown;
    }

    @Override
    public Optional<RegisteredVolume> volume(VolumeId id) {
      return unknown-- > 0 ? Optional.empty() : Optional.of(VOLUME);
    }

    @Override
    public Result<InodeNameLookupResult> findName(
        PartitionId p, long inode, long directory, long cookie) {
      return Result.ok(
          new InodeNameLookupResult(
              Optional.of(Name.of("f" + inode)), FileId.ROOT_INODE, 1, false));
    }
  }

  private final Logger log = LogbackLoggers.of(DamagedFileReporter.class);
  private final Queue<String> lines = new ConcurrentLinkedQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage());
        }
      };
  private final DamagedFileReporter damaged = new DamagedFileReporter();

  @BeforeEach
  void listen() {
    log.setLevel(Level.WARN);
    log.setAdditive(false);
    appender.start();
    log.addAppender(appender);
  }

  @AfterEach
  void detachAppender() {
    log.detachAppender(appender);
    log.setAdditive(true);
    log.setLevel(null);
  }

  private void find(int inode) {
    damaged.onDamaged(new FileId(VOLUME.id(), inode));
  }

  private void assertReported(int inode) {
    TestConditionPoller.holds(
        "file " + inode + " is told by name",
        TIMEOUT,
        () -> lines.stream().anyMatch(l -> l.endsWith("path=\"/f" + inode + "\"")));
  }

  /** A scrub resumes as soon as the store is open. */
  @Test
  void earlyDamageIsReportedOnceTheVolumeIsKnown() {
    find(7);
    damaged.connect(new FakeMrcClient(1));

    assertReported(7);
  }

  @Test
  void fileDroppedFromFullQueueIsReportedWhenFoundAgain() {
    int many = 1_001;
    for (int i = 2; i < many + 2; i++) {
      find(i);
    }
    damaged.connect(new FakeMrcClient(0));
    assertReported(many);
    assertThat(lines).hasSize(many - 1);

    find(many + 1);

    assertReported(many + 1);
  }
}
