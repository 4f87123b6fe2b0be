package io.troupe.node.metrics;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Counts logged warnings and errors by event name, which covers everything that needs an operator's
 * attention.
 */
final class LogWarningCounter extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private static final Pattern EVENT = Pattern.compile("\\bevent=([a-z0-9-]{1,60})");

  /** These start at 0, because Prometheus sees no increase in a series that starts at 1. */
  private static final List<String> ALERTED_EVENTS =
      List.of("clocks-apart", "damaged", "disk-fault", "disk-nearly-full", "no-majority");

  private final Counter warnings;
  private final Logger root;

  private LogWarningCounter(PrometheusRegistry registry, Logger root) {
    this.warnings =
        Counter.builder()
            .name("troupe_warnings_total")
            .help("Logged warnings and errors, by event.")
            .labelNames("event", "level")
            .register(registry);
    this.root = root;
    for (String event : ALERTED_EVENTS) {
      warnings.initLabelValues(event, Level.WARN.toString());
      warnings.initLabelValues(event, Level.ERROR.toString());
    }
  }

  static LogWarningCounter attach(PrometheusRegistry registry) {
    LoggerContext log = (LoggerContext) LoggerFactory.getILoggerFactory();
    LogWarningCounter counter =
        new LogWarningCounter(registry, log.getLogger(Logger.ROOT_LOGGER_NAME));
    counter.setContext(log);
    counter.start();
    counter.root.addAppender(counter);
    return counter;
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
      Matcher m = EVENT.matcher(event.getFormattedMessage());
      warnings.labelValues(m.find() ? m.group(1) : "", event.getLevel().toString()).inc();
    }
  }

  @Override
  public void close() {
    root.detachAppender(this);
    stop();
  }
}
