package io.troupe.node.cli.kubernetes;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.security.PemCodec;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A Secret in this pod's namespace, through the API server. The pod needs the verbs get and patch.
 */
record KubernetesSecret(String name, HttpClient http, URI address) implements SecretStore {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int OK = 200;
  private static final int CONFLICT = 409;

  static KubernetesSecret inThisPod(String name) throws IOException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    String port = System.getenv("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null || !name.matches("[a-z0-9][a-z0-9.-]*")) {
      throw new CommandFailedException(
          "cannot use the Secret "
              + FileNameTextEncoding.quote(name)
              + ": run this in a pod, with the name of a Secret in its namespace");
    }
    String namespace = Files.readString(ACCOUNT.resolve("namespace")).strip();
    return new KubernetesSecret(
        name,
        HttpClient.newBuilder().sslContext(trustingTheApiServer()).connectTimeout(TIMEOUT).build(),
        URI.create(
            "https://%s:%s/api/v1/namespaces/%s/secrets/%s"
                .formatted(host.contains(":") ? "[" + host + "]" : host, port, namespace, name)));
  }

  private static SSLContext trustingTheApiServer() throws IOException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate authority :
          PemCodec.certificates(Files.readString(ACCOUNT.resolve("ca.crt")))) {
        store.setCertificateEntry("ca" + store.size(), authority);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the CA of the pod's service account: " + e.getMessage(), e);
    }
  }

  /** Reads the token for each request, because the kubelet rotates it. */
  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    String token = Files.readString(ACCOUNT.resolve("token")).strip();
    HttpResponse<String> response =
        http.send(
            request
                .uri(address)
                .timeout(TIMEOUT)
                .header("Authorization", "Bearer " + token)
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != OK && response.statusCode() != CONFLICT) {
      throw new IOException(
          "the API server answers %d for the Secret %s; check that it exists, and that this pod may get and patch it"
              .formatted(response.statusCode(), name));
    }
    return response;
  }

  private Config fetch() throws IOException, InterruptedException {
    return ConfigFactory.parseString(send(HttpRequest.newBuilder()).body());
  }

  private static Optional<String> valueOf(Config secret, String entry) {
    return Optional.of(ConfigUtil.joinPath("data", entry))
        .filter(secret::hasPath)
        .map(
            path ->
                new String(
                    Base64.getDecoder().decode(secret.getString(path)), StandardCharsets.UTF_8));
  }

  @Override
  public Optional<String> read(String entry) throws IOException, InterruptedException {
    return valueOf(fetch(), entry);
  }

  @Override
  public boolean replace(String entry, Optional<String> expected, String value)
      throws IOException, InterruptedException {
    Config secret = fetch();
    String patch =
        JsonOutput.of(
            Map.of(
                "metadata", Map.of("resourceVersion", secret.getString("metadata.resourceVersion")),
                "data",
                    Map.of(
                        entry,
                        Base64.getEncoder()
                            .encodeToString(value.getBytes(StandardCharsets.UTF_8)))));
    return valueOf(secret, entry).equals(expected)
        && send(HttpRequest.newBuilder()
                    .header("Content-Type", "application/merge-patch+json")
                    .method("PATCH", HttpRequest.BodyPublishers.ofString(patch)))
                .statusCode()
            == OK;
  }
}
