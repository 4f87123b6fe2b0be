package io.troupe.sharding.joining;

import com.typesafe.config.Config;
import java.util.List;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Rejects nodes of release 0.1, whose non-extensible records are incompatible with later releases.
 * They do not send the required key, so they are refused and exit with a message.
 */
public final class VersionCheck extends JoinConfigCompatChecker {
  private static final Seq<String> KEYS =
      CollectionConverters.asScala(List.of("pekko.cluster.app-version")).toList();

  @Override
  public Seq<String> requiredKeys() {
    return KEYS;
  }

  @Override
  public ConfigValidation check(Config joining, Config own) {
    return JoinConfigCompatChecker.exists(KEYS, joining);
  }
}
