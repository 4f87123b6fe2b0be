package io.troupe.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.lsm.group.ProposalException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import org.apache.pekko.persistence.typed.state.internal.DurableStateStoreException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogConfiguratorTest {
  private static final String COORDINATOR =
      "org.apache.pekko.cluster.sharding.DDataShardCoordinator";

  @Test
  void logbackFindsItAndWritesOneLinePerEventToStandardError() {
    LoggerContext log = new LoggerContext();

    ServiceLoader.load(Configurator.class).findFirst().orElseThrow().configure(log);

    Logger node = log.getLogger("io.troupe.node.NodeRuntime");
    assertThat(node.getEffectiveLevel()).isEqualTo(Level.INFO);
    assertThat(log.getLogger("org.apache.pekko").getEffectiveLevel()).isEqualTo(Level.WARN);
    var appender =
        (ConsoleAppender<ILoggingEvent>) log.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("err");
    assertThat(appender.getTarget()).isEqualTo("System.err");
    byte[] line =
        appender
            .getEncoder()
            .encode(new LoggingEvent("", node, Level.INFO, "event=started", null, null));
    assertThat(new String(line, StandardCharsets.UTF_8))
        .matches("[0-9-]{10}T[0-9:]{8}\\.[0-9]{3}\\S+ INFO  NodeRuntime event=started\\n");
  }

  @ParameterizedTest
  @CsvSource({
    "get an initial state within 'waiting-for-state-timeout', WARN",
    "update a distributed state within 'updating-state-timeout', WARN",
    "update a distributed state with error, ERROR"
  })
  void aShardCoordinatorThatWaitsForOtherNodesLogsAWarning(String what, String level) {
    String message = "File: The ShardCoordinator was unable to " + what;

    assertThat(logged(COORDINATOR, logger -> logger.error(message)))
        .containsExactly("[" + level + "] " + message);
  }

  @ParameterizedTest
  @CsvSource({
    "UNKNOWN, [WARN] not persisted: why",
    "NOT_MASTER, [WARN] not persisted: why",
    "REFUSED, [ERROR] stopped",
    "NO_SPACE, [ERROR] stopped"
  })
  void aFailedPersistIsAWarningOnlyIfTheMasterHasChanged(ProposalException.Kind kind, String line) {
    var failure =
        new DurableStateStoreException("not persisted", new ProposalException(kind, "why"));

    assertThat(logged("io.troupe.Entity", logger -> logger.error("stopped", failure)))
        .containsExactly(line);
  }

  private static List<String> logged(String name, Consumer<Logger> action) {
    LoggerContext log = new LoggerContext();
    new LogConfigurator().configure(log);
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    events.start();
    Logger root = log.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    root.addAppender(events);
    action.accept(log.getLogger(name));
    return events.list.stream().map(Object::toString).toList();
  }
}
