package io.troupe.node.console;

import io.troupe.node.cli.output.JsonOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Answers the requests of browsers. The token is the first part of every path: a cookie would also
 * reach the other servers on this host, whatever their port.
 */
final class ConsoleHandler extends Handler.Abstract {
  private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
  private static final String SCRIPT = "text/javascript; charset=utf-8";
  private static final String STYLE = "text/css; charset=utf-8";

  /** An attack by DNS rebinding needs a name, so an address is safe. */
  private static final Pattern ADDRESS = Pattern.compile("[0-9]+(\\.[0-9]+){3}|\\[[0-9a-f:.]+]");

  private static final String CONTENT_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:;"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private record Content(String type, byte[] bytes) {
    static Content of(String type, String resource) {
      try (InputStream in = ConsoleHandler.class.getResourceAsStream(resource)) {
        return new Content(type, Objects.requireNonNull(in, resource).readAllBytes());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    static Content ofText(String type, String text) {
      return new Content(type + "; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
    }
  }

  private final Map<String, Content> files =
      Map.of(
          "", Content.of("text/html; charset=utf-8", "index.html"),
          "console.css", Content.of(STYLE, "console.css"),
          "console.js", Content.of(SCRIPT, "console.js"),
          "sections.js", Content.of(SCRIPT, "sections.js"),
          "charts.js", Content.of(SCRIPT, "charts.js"),
          "text.js", Content.of(SCRIPT, "text.js"),
          "uplot.js", Content.of(SCRIPT, UPLOT + "uPlot.iife.min.js"),
          "uplot.css", Content.of(STYLE, UPLOT + "uPlot.min.css"));
  private final byte[] token;
  private final Set<String> hostNames;
  private final Supplier<Map<String, Object>> state;

  /**
   * Creates the handler.
   *
   * @param hostNames the names, in lower case, that the header {@code Host} may have
   */
  ConsoleHandler(String token, Set<String> hostNames, Supplier<Map<String, Object>> state) {
    this.token = token.getBytes(StandardCharsets.UTF_8);
    this.hostNames = hostNames;
    this.state = state;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    String host = String.valueOf(request.getHttpURI().getHost()).toLowerCase(Locale.ROOT);
    String[] path = String.valueOf(request.getHttpURI().getPath()).split("/", 3);
    if (!hostNames.contains(host) && !ADDRESS.matcher(host).matches()) {
      refuse(response, callback, 403, "This host name is not allowed; see --allow-host.");
    } else if (path.length < 3
        || !MessageDigest.isEqual(path[1].getBytes(StandardCharsets.UTF_8), token)) {
      refuse(
          response,
          callback,
          403,
          "Open the whole address that troupe has printed, with its token.");
    } else if (!HttpMethod.GET.is(request.getMethod())) {
      response.getHeaders().put(HttpHeader.ALLOW, "GET");
      refuse(response, callback, 405, "The console is read-only.");
    } else if (path[2].equals("state.json")) {
      send(response, callback, Content.ofText("application/json", JsonOutput.of(state.get())));
    } else if (files.containsKey(path[2])) {
      send(response, callback, files.get(path[2]));
    } else {
      refuse(response, callback, 404, "There is no such page.");
    }
    return true;
  }

  private static void refuse(Response response, Callback callback, int status, String text) {
    response.setStatus(status);
    send(response, callback, Content.ofText("text/plain", text + "\n"));
  }

  private static void send(Response response, Callback callback, Content content) {
    response
        .getHeaders()
        .put(HttpHeader.CONTENT_TYPE, content.type())
        .put(HttpHeader.CACHE_CONTROL, "no-store")
        .put("Content-Security-Policy", CONTENT_POLICY)
        .put("Referrer-Policy", "no-referrer")
        .put("X-Content-Type-Options", "nosniff");
    response.write(true, ByteBuffer.wrap(content.bytes()), callback);
  }
}
