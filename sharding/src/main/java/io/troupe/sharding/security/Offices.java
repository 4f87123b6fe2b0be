package io.troupe.sharding.security;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Trust;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** A blocking client for the certificate authority on DIR nodes. */
public final class Offices {
  private static final Duration LIMIT = Duration.ofSeconds(15);
  private static final int MOST_WORDS = 1 << 20;

  private Offices() {}

  /**
   * Sends a request.
   *
   * @return the reply's fields after its status
   * @throws IOException with a one-line reason if the request fails or is refused
   */
  public static List<String> ask(String office, Trust trust, Optional<Key> own, String... words)
      throws IOException {
    List<String> answer;
    try (Call call = Call.to(office, trust, own, LIMIT)) {
      call.socket().startHandshake();
      if (trust.bearer().filter(Bearer::hasAuthority).isEmpty()) {
        throw new IOException("the peer is not a node with role dir");
      }
      OfficeWords.write(List.of(words), call.socket().getOutputStream());
      answer = OfficeWords.read(call.socket().getInputStream(), MOST_WORDS);
    } catch (IOException e) {
      throw new IOException(
          "no reply from the certificate authority at %s: %s"
              .formatted(office, trust.refusal().orElseGet(() -> why(e))),
          e);
    }
    if (!answer.getFirst().equals(OfficeWords.YES)) {
      throw new IOException(answer.getLast());
    }
    return answer.subList(1, answer.size());
  }

  private static String why(IOException e) {
    return switch (e) {
      case ConnectException c -> "connection refused; its node has stopped or restarted";
      case EOFException f -> "the peer closed the connection";
      case SSLException s -> Causes.of(s).orElse(String.valueOf(s.getMessage()));
      default -> String.valueOf(e.getMessage());
    };
  }

  /** Renews the key at any online certificate authority; empty if none is known. */
  public static Optional<Key> renew(DirectoryView view, Security security) throws IOException {
    List<String> offices =
        view.services().stream()
            .filter(s -> s.online() && s.record().officePort() != 0)
            .map(s -> s.record().host() + ":" + s.record().officePort())
            .toList();
    for (String office : offices) {
      KeyPair pair = Key.pair();
      try {
        List<String> said =
            ask(
                office,
                security.trust(),
                security.key(),
                OfficeWords.RENEW,
                OfficeWords.of(pair.getPublic()));
        return Optional.of(OfficeWords.key(pair, said.getFirst()));
      } catch (IOException e) {
        if (office.equals(offices.getLast())) {
          throw e;
        }
      }
    }
    return Optional.empty();
  }
}
