package io.troupe.node.login;

import com.typesafe.config.Config;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Helps plug-ins to connect to their servers securely: with TLS, or over the loopback interface.
 */
public final class Servers {
  private Servers() {}

  /**
   * Parses a URL, which must use TLS or a loopback address.
   *
   * @param what the name of the value in error messages
   * @param plain the scheme without TLS; appending "s" gives the scheme with TLS
   */
  public static URI address(String what, String text, String plain) {
    try {
      URI uri = new URI(text);
      if (uri.getHost() != null
          && uri.getUserInfo() == null
          && ((plain + "s").equals(uri.getScheme())
              || (plain.equals(uri.getScheme()) && isLoopback(uri.getHost())))) {
        return uri;
      }
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(what + " is not a URL: " + e.getReason());
    }
    throw new IllegalArgumentException(
        "%1$s must be %2$ss://HOST, or %2$s:// with localhost or a loopback address"
            .formatted(what, plain));
  }

  /** Decides without a DNS lookup, whose result could change later. */
  private static boolean isLoopback(String host) {
    try {
      return host.equals("localhost") || InetAddress.ofLiteral(host).isLoopbackAddress();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Returns a context that trusts {@code troupe.login.server-authorities} if set, and otherwise
   * Java's default trust store.
   */
  public static SSLContext tls(Config config) throws IOException {
    Optional<Path> file = LoginSettings.text(config, "server-authorities").map(Path::of);
    try {
      if (file.isEmpty()) {
        return SSLContext.getDefault();
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {Issuers.read(file.get()).rules()}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use TLS for logins: " + e.getMessage(), e);
    }
  }
}
