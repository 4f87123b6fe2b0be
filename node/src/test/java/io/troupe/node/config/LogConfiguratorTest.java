package io.troupe.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.nio.charset.StandardCharsets;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;

final class LogConfiguratorTest {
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
}
