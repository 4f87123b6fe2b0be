package io.troupe.node.config;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.troupe.lsm.group.ProposalException;
import java.util.regex.Pattern;
import org.apache.pekko.persistence.state.exception.DurableStateException;
import org.slf4j.Marker;

/** Logs as warnings those errors of Pekko from which a node recovers by itself. */
final class RecoverableErrorFilter extends TurboFilter {
  /** The coordinator retries until enough other nodes have started, however long they take. */
  private static final Pattern WAITING_FOR_NODES =
      Pattern.compile(
          "ShardCoordinator was unable to (get an initial|update a distributed) state within");

  /** Logback passes no message when it only asks whether a level is enabled. */
  @Override
  public FilterReply decide(
      Marker marker, Logger logger, Level level, String format, Object[] params, Throwable thrown) {
    if (level.toInt() != Level.ERROR_INT || format == null) {
      return FilterReply.NEUTRAL;
    }
    if (WAITING_FOR_NODES.matcher(format).find()) {
      // The coordinator's own logger omits warnings.
      logger.getLoggerContext().getLogger(getClass()).warn(format, params);
      return FilterReply.DENY;
    }
    if (thrown instanceof DurableStateException
        && thrown.getCause() instanceof ProposalException cause
        && isMasterChange(cause)) {
      logger.warn("{}: {}", thrown.getMessage(), cause.getMessage());
      return FilterReply.DENY;
    }
    return FilterReply.NEUTRAL;
  }

  /** The entity stops, and the next master reads its state again. */
  private static boolean isMasterChange(ProposalException failure) {
    return failure.kind() == ProposalException.Kind.NOT_MASTER
        || failure.kind() == ProposalException.Kind.UNKNOWN;
  }
}
