package io.troupe.node.cli.connection;

import com.typesafe.config.Config;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.config.SettingsSection;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** A subcommand's connection to a cluster. */
public final class CliConnection implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 60;
  private static final long ATTEMPT_SECONDS = 5;

  private final TroupeAdmin admin;
  private final Optional<TroupeClient> client;
  private boolean isAbandoned;

  private CliConnection(TroupeAdmin admin, Optional<TroupeClient> client) {
    this.admin = admin;
    this.client = client;
  }

  /** Connects quickly, for a subcommand that only sends a few requests to the DIR. */
  public static CliConnection connectAdmin(ClusterAddressOptions cluster, Config config) {
    SettingsSection.CLIENT.check(config);
    return new CliConnection(TroupeAdmin.connect(cluster.node, config), Optional.empty());
  }

  /** Connects a full client, for a subcommand that opens volumes or runs for long. */
  public static CliConnection connect(ClusterAddressOptions cluster, Config config) {
    SettingsSection.CLIENT.check(config);
    SettingsSection.STREAMS.check(config);
    TroupeClient client = TroupeClient.connect(cluster.node, config);
    return new CliConnection(client.admin(), Optional.of(client));
  }

  public TroupeAdmin admin() {
    return admin;
  }

  /** Returns the full client, which exists only after {@link #connect}. */
  public TroupeClient client() {
    return client.orElseThrow();
  }

  /** Waits for a reply, and rethrows its failure. */
  public <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return await(stage, TIMEOUT_SECONDS);
    } catch (TimeoutException e) {
      throw new CommandFailedException(
          noAnswer(TIMEOUT_SECONDS)
              + "; the request may still take effect, so check before you repeat it",
          e);
    }
  }

  /**
   * Like {@link #await(CompletionStage)}, but resends an idempotent request, because the recipient
   * may have failed before replying.
   */
  public <T> T awaitWithRetry(Supplier<CompletionStage<T>> request) throws InterruptedException {
    return awaitWithRetry(request, TIMEOUT_SECONDS);
  }

  /** Like {@link #awaitWithRetry(Supplier)}, with another time limit. */
  public static <T> T awaitWithRetry(Supplier<CompletionStage<T>> request, long limitSeconds)
      throws InterruptedException {
    for (long waited = ATTEMPT_SECONDS; ; waited += ATTEMPT_SECONDS) {
      try {
        return await(request.get(), ATTEMPT_SECONDS);
      } catch (TimeoutException e) {
        if (waited >= limitSeconds) {
          throw new CommandFailedException(noAnswer(waited), e);
        }
      }
    }
  }

  private static String noAnswer(long seconds) {
    return "no answer within " + seconds + " s";
  }

  private static <T> T await(CompletionStage<T> stage, long seconds)
      throws InterruptedException, TimeoutException {
    try {
      return SuspendExcludingClock.await(stage.toCompletableFuture(), seconds);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
  }

  /** Leaves the session and its open files to another process: {@link #close} will do nothing. */
  public void abandon() {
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
