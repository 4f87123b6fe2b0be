package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsCredentials;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/** Clients of the AWS SDK with their default checksums, and without retries. */
final class S3Clients {
  private static final Pattern CREDENTIALS =
      Pattern.compile("aws_access_key_id = (\\w+)\\s+aws_secret_access_key = (\\w+)");
  private static final Pattern ENDPOINT = Pattern.compile("https?://127\\.0\\.0\\.1:[0-9]+");

  private S3Clients() {}

  static AwsBasicCredentials credentialsIn(String output) {
    MatchResult found =
        CREDENTIALS
            .matcher(output)
            .results()
            .findFirst()
            .orElseThrow(() -> new AssertionError(output));
    return AwsBasicCredentials.create(found.group(1), found.group(2));
  }

  static URI endpointIn(String output) {
    return URI.create(
        ENDPOINT
            .matcher(output)
            .results()
            .findFirst()
            .orElseThrow(() -> new AssertionError(output))
            .group());
  }

  static S3Client connect(
      URI endpoint, AwsBasicCredentials credentials, UrlConnectionHttpClient.Builder http) {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .httpClientBuilder(http.socketTimeout(Duration.ofMinutes(2)))
        .overrideConfiguration(c -> c.retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }

  static S3Client connect(URI endpoint, AwsBasicCredentials credentials) {
    return connect(endpoint, credentials, UrlConnectionHttpClient.builder());
  }

  static S3Presigner presigner(URI endpoint, AwsBasicCredentials credentials) {
    return S3Presigner.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .build();
  }

  /** Writes a self-signed key for 127.0.0.1, and returns an HTTP client that trusts only it. */
  static UrlConnectionHttpClient.Builder writeCertificate(Path file) throws Exception {
    KeyPair pair = TlsCredentials.generateKeyPair();
    X500Principal name = new X500Principal("CN=s3");
    Instant now = Instant.now();
    X509Certificate certificate =
        new JcaX509CertificateConverter()
            .getCertificate(
                new JcaX509v3CertificateBuilder(
                        name,
                        BigInteger.ONE,
                        Date.from(now.minusSeconds(60)),
                        Date.from(now.plusSeconds(86_400)),
                        name,
                        pair.getPublic())
                    .addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")))
                    .build(
                        new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate())));
    Files.writeString(
        file, PemCodec.of(new TlsCredentials(pair.getPrivate(), List.of(certificate))));
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("s3", certificate);
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(trusted);
    return UrlConnectionHttpClient.builder().tlsTrustManagersProvider(factory::getTrustManagers);
  }

  static void assertFails(String code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            S3Exception.class,
            e -> assertThat(e.awsErrorDetails().errorCode()).as(e.getMessage()).isEqualTo(code));
  }

  static byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }
}
