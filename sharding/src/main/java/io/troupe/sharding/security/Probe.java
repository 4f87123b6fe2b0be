package io.troupe.sharding.security;

import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Trust;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;

/** Finds out whether keys are why a node says nothing. Blocks for some seconds. */
public final class Probe {
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private Probe() {}

  /**
   * Empty where they are not.
   *
   * @param withoutKey what helps who has none
   */
  public static Optional<String> whyRefused(String hostPort, Security security, String withoutKey) {
    Trust trust = security.trust();
    try (Call call = Call.to(hostPort, trust, security.key(), LIMIT)) {
      call.socket().startHandshake();
      // Its verdict on this key comes behind the handshake; whom it takes it tells nothing.
      return call.socket().getInputStream().read() < 0
          ? Optional.of("at " + hostPort + " " + Causes.NOT_TAKEN)
          : Optional.empty();
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    } catch (IOException e) {
      if (trust.refusal().isPresent()) {
        return Optional.of(
            security.key().isEmpty()
                ? hostPort + " lets nobody in without a key; " + withoutKey
                : hostPort + " is not believed: " + trust.refusal().get());
      }
      if (trust.hasAdmitted()) {
        return Optional.of("at " + hostPort + " " + Causes.NOT_TAKEN);
      }
      return security.mode().speaksTls()
              && !(e instanceof ConnectException)
              && !(e instanceof NoRouteToHostException)
              && !(e instanceof UnknownHostException)
          ? Optional.of(
              hostPort
                  + " has not answered with TLS, and this process has the key of "
                  + security.key().orElseThrow()
                  + ": is it of that cluster?")
          : Optional.empty();
    }
  }
}
