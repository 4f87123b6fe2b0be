package io.troupe.testkit;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.time.Duration;
import org.slf4j.LoggerFactory;

/** Gives tests access to Logback loggers, to capture or silence their output. */
public final class LogbackLoggers {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private LogbackLoggers() {}

  /**
   * Returns a class's logger once logging is initialized, which another test may still be doing.
   */
  public static Logger of(Class<?> type) {
    TestConditionPoller.holds(
        "logging is set up",
        LIMIT,
        () -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
    return (Logger) LoggerFactory.getLogger(type);
  }
}
