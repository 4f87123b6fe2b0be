package io.troupe.node.cli;

import com.typesafe.config.Config;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.io.AwakeClock;
import io.troupe.node.config.Part;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** A subcommand's connection to a cluster. */
final class Outside implements AutoCloseable {
  private static final long LIMIT_SECONDS = 60;
  private static final long ATTEMPT_SECONDS = 5;
  private static final String NO_ANSWER = "no answer within " + LIMIT_SECONDS + " s";

  private final TroupeAdmin admin;
  private final Optional<TroupeClient> client;
  private boolean isAbandoned;

  private Outside(TroupeAdmin admin, Optional<TroupeClient> client) {
    this.admin = admin;
    this.client = client;
  }

  /** Connects quickly, for a subcommand that only sends a few requests to the DIR. */
  static Outside connectAdmin(ClusterOptions cluster, Config config) {
    Part.CLIENT.check(config);
    return new Outside(TroupeAdmin.connect(cluster.node, config), Optional.empty());
  }

  /** Connects a full client, for a subcommand that opens volumes or runs for long. */
  static Outside connect(ClusterOptions cluster, Config config) {
    Part.CLIENT.check(config);
    Part.STREAMS.check(config);
    TroupeClient client = TroupeClient.connect(cluster.node, config);
    return new Outside(client.admin(), Optional.of(client));
  }

  TroupeAdmin admin() {
    return admin;
  }

  /** Returns the full client, which exists only after {@link #connect}. */
  TroupeClient client() {
    return client.orElseThrow();
  }

  /** Waits for a reply, and rethrows its failure. */
  <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return await(stage, LIMIT_SECONDS);
    } catch (TimeoutException e) {
      throw new CommandFailure(
          NO_ANSWER + "; the request may still take effect, so check before you repeat it", e);
    }
  }

  /**
   * Like {@link #await(CompletionStage)}, but resends an idempotent request, because the recipient
   * may have failed before replying.
   */
  <T> T ask(Supplier<CompletionStage<T>> question) throws InterruptedException {
    for (long waited = ATTEMPT_SECONDS; ; waited += ATTEMPT_SECONDS) {
      try {
        return await(question.get(), ATTEMPT_SECONDS);
      } catch (TimeoutException e) {
        if (waited >= LIMIT_SECONDS) {
          throw new CommandFailure(NO_ANSWER, e);
        }
      }
    }
  }

  private static <T> T await(CompletionStage<T> stage, long seconds)
      throws InterruptedException, TimeoutException {
    try {
      return AwakeClock.await(stage.toCompletableFuture(), seconds);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
  }

  /** Leaves the session and its open files to another process: {@link #close} will do nothing. */
  void abandon() {
    isAbandoned = true;
  }

  @Override
  public void close() {
    if (isAbandoned) {
      return;
    }
    client.ifPresentOrElse(TroupeClient::close, admin::close);
  }
}
