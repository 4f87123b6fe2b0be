package io.troupe.node.config;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Configures Logback without an XML file, whose parser would slow down every start. The system
 * properties {@code troupe.log.level} and {@code troupe.log.root} set the levels of Troupe and of
 * its libraries, and {@code logback.configurationFile} replaces this configuration.
 */
public final class LogConfigurator extends ContextAwareBase implements Configurator {
  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} %msg%n%ex{full}";

  /** Called by Logback. */
  public LogConfigurator() {}

  @Override
  public ExecutionStatus configure(LoggerContext log) {
    if (System.getProperty(ClassicConstants.CONFIG_FILE_PROPERTY) != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    log.addTurboFilter(new RecoverableErrorFilter());
    Logger root = log.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(standardError(log));
    root.setLevel(Level.toLevel(System.getProperty("troupe.log.root"), Level.WARN));
    log.getLogger("io.troupe")
        .setLevel(Level.toLevel(System.getProperty("troupe.log.level"), Level.INFO));
    // It warns of an offline shard owner three times a second, which "troupe status" reports
    // anyway.
    log.getLogger("org.apache.pekko.cluster.sharding.ShardRegion").setLevel(Level.ERROR);
    // It warns of every attempt that the other nodes did not confirm in time, which is normal when
    // several nodes start together. Repeated failures are still logged.
    log.getLogger("org.apache.pekko.cluster.sharding.DDataShardCoordinator").setLevel(Level.ERROR);
    // It warns of connections that close because the peer or this process stops. The components
    // that use a connection report the failure themselves.
    log.getLogger("org.apache.pekko.stream.Materializer").setLevel(Level.ERROR);
    // The Volume entity logs a failed commit itself, unless another MRC has just become master.
    log.getLogger("io.troupe.mrc.journal.MetadataBatchCommitter").setLevel(Level.OFF);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** Standard output is reserved for the output of commands. */
  private static ConsoleAppender<ILoggingEvent> standardError(LoggerContext log) {
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(log);
    encoder.setPattern(PATTERN);
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(log);
    appender.setName("err");
    appender.setTarget("System.err");
    appender.setEncoder(encoder);
    appender.start();
    return appender;
  }
}
