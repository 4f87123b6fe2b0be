package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.S3Clients.assertFails;
import static io.troupe.node.it.S3Clients.randomBytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.s3.S3Gateway;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CORSRule;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/** Tests two gateways, one with HTTPS, on a directory of a volume with four partitions. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // set by start
final class S3GatewayTest {
  private static final int PART = 5 << 20;
  private static final Duration LIMIT = MultiTenantClusterFixture.LIMIT;

  private final List<S3Gateway> gateways = new ArrayList<>();
  private final PrometheusRegistry metrics = new PrometheusRegistry();
  private MultiTenantClusterFixture cluster;
  private Path keys;
  private URI endpoint;
  private AwsBasicCredentials alice;
  private S3Client http;
  private S3Client https;
  private String bucket = "";
  private int buckets;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = new MultiTenantClusterFixture(dir);
    keys = dir.resolve("s3-keys");
    alice = createKey("alice", "--user 2001:2001");
    UrlConnectionHttpClient.Builder trusting = S3Clients.writeCertificate(dir.resolve("s3.pem"));
    endpoint = serve("certificate", "", metrics);
    http = S3Clients.connect(endpoint, alice);
    https =
        S3Clients.connect(
            serve("certificate", dir.resolve("s3.pem").toString(), new PrometheusRegistry()),
            alice,
            trusting);
  }

  private AwsBasicCredentials createKey(String name, String options) throws IOException {
    return S3Clients.credentialsIn(
        cluster.output(
            "aws_secret",
            "s3 key create %s --volume home:/a --keys %s %s".formatted(name, keys, options)));
  }

  private URI serve(String setting, String value, PrometheusRegistry registry) throws IOException {
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of("troupe.s3.listen", "127.0.0.1:0", "troupe.s3." + setting, value),
            ConfigFactory.empty());
    gateways.add(
        S3Gateway.start(cluster.cluster.head(), new AccessKeyDirectory(keys), config, registry));
    return URI.create(gateways.getLast().endpoint());
  }

  @AfterAll
  void stop() {
    gateways.forEach(S3Gateway::close);
    cluster.close();
  }

  @BeforeEach
  void createBucket() {
    bucket = "bucket" + ++buckets;
    http.createBucket(r -> r.bucket(bucket));
  }

  private String path(String key) {
    return "/a/" + bucket + "/" + key;
  }

  private String put(S3Client client, String key, String text) {
    return client.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromString(text)).eTag();
  }

  private ResponseBytes<GetObjectResponse> read(S3Client client, String key) {
    return client.getObjectAsBytes(
        r -> r.bucket(bucket).key(key).checksumMode(ChecksumMode.ENABLED));
  }

  private List<String> listed() {
    return http.listObjectsV2Paginator(r -> r.bucket(bucket).maxKeys(700)).contents().stream()
        .map(S3Object::key)
        .toList();
  }

  private List<String> filesIn(String key) {
    return get(cluster.home.listAll(path(key))).stream()
        .map(entry -> entry.name().toString())
        .sorted()
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"CRC32", "CRC32C", "SHA1", "SHA256"})
  void anObjectIsAFileOfTheKeysUser(String algorithm) throws IOException {
    String key = "x/ü +%2F?#<&>\\;/" + algorithm;
    for (int size : List.of(0, 4_096, 65_536, (9 << 20) + 1)) {
      for (S3Client writer : List.of(http, https)) {
        byte[] content = randomBytes(size);
        writer.putObject(
            r ->
                r.bucket(bucket)
                    .key(key)
                    .checksumAlgorithm(algorithm)
                    .cacheControl("No-Cache")
                    .metadata(Map.of("a", "B  c")),
            RequestBody.fromBytes(content));

        ResponseBytes<GetObjectResponse> read = read(writer.equals(http) ? https : http, key);
        assertThat(read.asByteArray()).isEqualTo(content);
        assertThat(
                read.response()
                    .sdkHttpResponse()
                    .firstMatchingHeader("x-amz-checksum-" + algorithm))
            .isPresent();
        assertThat(read.response().cacheControl()).isEqualTo("No-Cache");
        assertThat(read.response().metadata()).isEqualTo(Map.of("a", "B  c"));
      }
    }
    try (TroupeFile file = get(cluster.home.open(path(key)))) {
      assertThat(file.inputStream(0).readAllBytes()).isEqualTo(randomBytes((9 << 20) + 1));
      assertThat(get(file.stat()).uid()).isEqualTo(2001);
    }
    assertThat(listed()).containsExactly(key);
  }

  @Test
  void aFileThatIsChangedInPlaceGetsANewEtagAndNoChecksum() {
    String before = put(http, "k", "from S3");

    MultiTenantClusterFixture.write(cluster.home, path("k"), "FROM s3");

    ResponseBytes<GetObjectResponse> read = read(http, "k");
    assertThat(read.asUtf8String()).isEqualTo("FROM s3");
    assertThat(read.response().eTag()).isNotEqualTo(before).endsWith("-1\"");
    assertThat(read.response().checksumCRC32()).isNull();
    assertFails(
        "PreconditionFailed",
        () -> http.putObject(r -> r.bucket(bucket).key("k").ifMatch(before), RequestBody.empty()));
  }

  @Test
  void aCopyToTheSameKeyKeepsTheFile() {
    String etag = put(http, "k", "text");
    long inode = get(cluster.home.stat(path("k"))).inode();

    https.copyObject(
        r ->
            r.sourceBucket(bucket)
                .sourceKey("k")
                .destinationBucket(bucket)
                .destinationKey("k")
                .metadataDirective("REPLACE")
                .contentType("a/b"));

    assertThat(read(http, "k").response())
        .returns("a/b", GetObjectResponse::contentType)
        .returns(etag, GetObjectResponse::eTag);
    assertThat(get(cluster.home.stat(path("k"))).inode()).isEqualTo(inode);
  }

  @Test
  void emptyDirectoriesFromKeysBlockNeitherAKeyNorTheBucketsDeletion() {
    for (String key : List.of("a/b/c", "d/e/f")) {
      put(http, key, "x");
      get(cluster.home.delete(path(key)));
    }
    createUpload("unfinished");

    put(http, "a", "file");
    http.deleteObject(r -> r.bucket(bucket).key("a"));
    http.deleteBucket(r -> r.bucket(bucket));

    assertFails("NoSuchBucket", this::listed);
  }

  @Test
  void deletionRemovesOnlyTheDirectoriesThatKeysHaveMade() {
    get(cluster.home.as(2001, 2001).makeDirectory(path("mounted")));
    put(http, "folder/", "");
    List<String> all = List.of("folder/a", "implied/deep/b", "mounted/c", "restricted/d");
    all.forEach(key -> put(http, key, "x"));
    get(cluster.home.setAttributes(path("restricted"), AttributeChange.NONE.withMode(0700)));
    assertThat(listed())
        .containsExactly("folder/", "folder/a", "implied/deep/b", "mounted/c", "restricted/d");

    https.deleteObjects(
        r ->
            r.bucket(bucket)
                .delete(
                    d ->
                        d.objects(
                            all.stream()
                                .map(key -> ObjectIdentifier.builder().key(key).build())
                                .toList())));

    assertThat(listed()).containsExactly("folder/", "mounted/", "restricted/");
    assertFails("BucketNotEmpty", () -> http.deleteBucket(r -> r.bucket(bucket)));
    listed().forEach(key -> http.deleteObject(r -> r.bucket(bucket).key(key)));
    assertThat(filesIn("")).isEmpty();
  }

  @Test
  void aDirectoryWithItsOwnSettingsOutlivesItsLastObject() {
    byte[] inherited = Acl.ofMode(0775).encode();
    get(cluster.home.setXattr(path(""), Acl.DEFAULT.toString(), inherited));
    List<String> all = List.of("acl/k", "copies/k", "plain/k");
    all.forEach(key -> put(http, key, "x"));
    get(cluster.home.setXattr(path("acl"), Acl.DEFAULT.toString(), Acl.ofMode(0700).encode()));
    get(cluster.home.setNewFileReplicas(path("copies"), 1));

    all.forEach(key -> https.deleteObject(r -> r.bucket(bucket).key(key)));

    assertThat(filesIn("")).containsExactly("acl", "copies");
  }

  @Test
  void listsALargeDirectoryInOrderWhileItChanges() {
    List<String> names =
        new ArrayList<>(IntStream.range(0, 2_300).mapToObj(i -> "n" + i).sorted().toList());
    names.stream()
        .gather(Gatherers.mapConcurrent(64, name -> get(cluster.home.create(path(name)))))
        .forEach(TroupeFile::close);
    assertThat(listed()).isEqualTo(names);

    get(cluster.home.rename(path(names.removeFirst()), path("z")));
    put(http, "n999.d/x", "");

    names.addAll(List.of("n999.d/x", "z"));
    assertThat(listed()).isEqualTo(names);
  }

  @Test
  void noKeyOrSymbolicLinkLeadsOutOfTheBucket() {
    get(cluster.home.makeSymlink(path("up"), ".."));
    get(cluster.home.makeSymlink(path("hello"), "../hello"));
    put(http, "file", "x");

    for (String key : List.of("up/hello", "hello", "../hello", ".snapshots/")) {
      assertFails("NoSuchKey", () -> read(http, key));
    }
    for (String key : List.of("up/new", "hello", "file/below", ".snapshots", ".snapshots/x")) {
      assertFails("InvalidRequest", () -> put(http, key, "x"));
    }
    assertFails("InvalidArgument", () -> put(http, "../new", "x"));
    assertFails("KeyTooLongError", () -> put(http, "x".repeat(256), "x"));
    assertFails(
        "NoSuchBucket",
        () ->
            http.copyObject(
                r ->
                    r.sourceBucket("..")
                        .sourceKey("secret")
                        .destinationBucket(bucket)
                        .destinationKey("c")));
    assertThat(listed()).containsExactly("file");
    assertThat(filesIn("")).containsExactly("file", "hello", "up");
  }

  @Test
  void theClusterEnforcesPermissionsAndRevocation() throws IOException {
    put(http, "k", "alice's");
    S3Client bob = S3Clients.connect(endpoint, createKey("bob", "--user 2002:2002"));
    S3Client reader =
        S3Clients.connect(endpoint, createKey("reader", "--user 2001:2001 --rights ro"));

    for (S3Client other : List.of(bob, reader)) {
      assertThat(read(other, "k").asUtf8String()).isEqualTo("alice's");
      assertFails("AccessDenied", () -> put(other, "k", "x"));
      assertFails("AccessDenied", () -> other.deleteObject(r -> r.bucket(bucket).key("k")));
    }
    get(cluster.home.setAttributes(path(""), AttributeChange.NONE.withMode(01777)));
    assertFails("AccessDenied", () -> put(bob, "k", "x"));
    assertFails("AccessDenied", () -> http.getObjectAsBytes(r -> r.bucket("private").key("notes")));
    assertThat(bob.getObjectAsBytes(r -> r.bucket("private").key("notes")).asUtf8String())
        .isEqualTo("private");

    cluster.output("is revoked", "s3 key revoke bob --keys " + keys);

    assertThat(cluster.output("NAME", "key list")).containsPattern("s3-bob .*withdrawn");
    assertThat(cluster.outputWithoutNode("NAME", "s3 key list --keys " + keys))
        .contains("reader", "home:/a")
        .doesNotContain("bob");
    // The gateway refuses this call itself. Others would wait for the cluster until it forgets.
    TestConditionPoller.holds(
        "the gateway forgets the key",
        LIMIT,
        () ->
            String.valueOf(catchThrowable(() -> bob.getBucketPolicy(r -> r.bucket(bucket))))
                .contains("no such key"));
    assertFails("InvalidAccessKeyId", bob::listBuckets);
  }

  /** The gateway reads objects of up to 64 KiB while it opens them. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 64 << 10, (64 << 10) + 1})
  void onlyAUserWithPermissionGetsAnObject(int size) throws IOException {
    byte[] content = randomBytes(size);
    http.putObject(r -> r.bucket(bucket).key("k"), RequestBody.fromBytes(content));
    get(cluster.home.setAttributes(path("k"), AttributeChange.NONE.withMode(0600)));

    assertThat(read(http, "k").asByteArray()).isEqualTo(content);
    try (S3Client other =
        S3Clients.connect(endpoint, createKey("other-" + size, "--user 2003:2003"))) {
      assertFails("AccessDenied", () -> read(other, "k"));
    }
  }

  @Test
  void aCounterLosesNoUpdateThroughTwoGateways() {
    http.putObject(
        r -> r.bucket(bucket).key("d/counter").ifNoneMatch("*"), RequestBody.fromString("0"));

    List<Integer> written =
        IntStream.range(0, 60)
            .boxed()
            .gather(Gatherers.mapConcurrent(6, i -> increment(i % 2 == 0 ? http : https)))
            .toList();

    assertThat(written).doesNotHaveDuplicates();
    assertThat(read(https, "d/counter").asUtf8String()).isEqualTo("60");
    assertFails(
        "PreconditionFailed",
        () ->
            https.putObject(
                r -> r.bucket(bucket).key("d/counter").ifNoneMatch("*"), RequestBody.empty()));
  }

  private int increment(S3Client client) {
    for (int i = 0; i < 1_000; i++) {
      ResponseBytes<GetObjectResponse> seen = read(client, "d/counter");
      int next = Integer.parseInt(seen.asUtf8String()) + 1;
      try {
        client.putObject(
            r -> r.bucket(bucket).key("d/counter").ifMatch(seen.response().eTag()),
            RequestBody.fromString("" + next));
        return next;
      } catch (S3Exception e) {
        assertThat(e.statusCode()).as(e.getMessage()).isEqualTo(412);
      }
    }
    throw new AssertionError("the counter is never current");
  }

  @Test
  void concurrentPutsAndDeletionsShareTheirDirectories() {
    List<String> read =
        IntStream.range(0, 60)
            .boxed()
            .gather(
                Gatherers.mapConcurrent(
                    3,
                    i -> {
                      put(http, "a/b/" + i, "v" + i);
                      String text = read(https, "a/b/" + i).asUtf8String();
                      https.deleteObject(r -> r.bucket(bucket).key("a/b/" + i));
                      return text;
                    }))
            .toList();

    assertThat(read).isEqualTo(IntStream.range(0, 60).mapToObj(i -> "v" + i).toList());
    assertThat(listed()).isEmpty();
  }

  @Test
  void aReaderKeepsItsVersionWhenTheObjectIsReplaced() throws IOException {
    byte[] content = randomBytes(40 << 20);
    http.putObject(r -> r.bucket(bucket).key("k"), RequestBody.fromBytes(content));

    try (ResponseInputStream<GetObjectResponse> in =
        http.getObject(r -> r.bucket(bucket).key("k").range("bytes=3-"))) {
      put(https, "k", "new");

      assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, 3, content.length));
    }
  }

  private String createUpload(String key) {
    return http.createMultipartUpload(
            r ->
                r.bucket(bucket)
                    .key(key)
                    .checksumAlgorithm(ChecksumAlgorithm.CRC32)
                    .checksumType("FULL_OBJECT"))
        .uploadId();
  }

  private CompletedPart uploadPart(String key, String id, int number, byte[] content) {
    byte[] part =
        Arrays.copyOfRange(content, (number - 1) * PART, Math.min(content.length, number * PART));
    String etag =
        (number % 2 == 0 ? http : https)
            .uploadPart(
                r -> r.bucket(bucket).key(key).uploadId(id).partNumber(number),
                RequestBody.fromBytes(part))
            .eTag();
    return CompletedPart.builder().partNumber(number).eTag(etag).build();
  }

  private void complete(String key, String id, List<CompletedPart> parts) {
    http.completeMultipartUpload(
        r -> r.bucket(bucket).key(key).uploadId(id).multipartUpload(u -> u.parts(parts)));
  }

  private long dataFileOf(String id) {
    return get(cluster.home.stat(path(".troupe-uploads-2001/" + id + "/data"))).inode();
  }

  @Test
  void partsFromTwoGatewaysAreWrittenOnce() {
    byte[] content = randomBytes(3 * PART + 7);
    String id = createUpload("new/big");
    long data = dataFileOf(id);
    List<CompletedPart> parts = new ArrayList<>(List.of(uploadPart("new/big", id, 1, content)));
    parts.addAll(
        Stream.of(2, 3, 4)
            .gather(Gatherers.mapConcurrent(3, n -> uploadPart("new/big", id, n, content)))
            .toList());
    assertThat(listed()).isEmpty();

    complete("new/big", id, parts);
    complete("new/big", id, parts);

    assertThat(get(cluster.home.stat(path("new/big"))).inode()).isEqualTo(data);
    assertThat(read(https, "new/big").asByteArray()).isEqualTo(content);
    assertThat(read(https, "new/big").response().checksumCRC32()).isNotNull();
    assertThat(filesIn("")).containsExactly("new");
  }

  @Test
  void partsOutOfOrderLeaveNoRangeThatWouldPassForAHole() throws IOException {
    byte[] content = randomBytes(2 * PART + 7);
    String id = createUpload("k");
    List<CompletedPart> parts =
        Stream.of(1, 3, 2).map(n -> uploadPart("k", id, n, content)).toList();

    complete("k", id, List.of(parts.get(0), parts.get(2), parts.get(1)));

    FileId file = cluster.file(path("k"));
    try (RawProtocolClient client =
        new RawProtocolClient(cluster.cluster.head(), cluster.key("describer", "--volume home"))) {
      Result<AttributesAndLayout> described =
          client.request(file, r -> new VolumeCommand.Describe(file.inode(), r));
      assertThat(described.orThrow().gaplessBytes()).isEqualTo(content.length);
    }
    assertThat(read(http, "k").response().eTag()).endsWith("-3\"");
  }

  @Test
  void aHoleInAPartIsAcceptedOnlyInPlaceOfZeros() {
    byte[] content = randomBytes(2 * PART);
    Arrays.fill(content, 0, 1 << 20, (byte) 0);
    String id = createUpload("k");
    List<CompletedPart> parts = Stream.of(1, 2).map(n -> uploadPart("k", id, n, content)).toList();
    VolumeFileSystem fs = get(cluster.operator.openFileSystem("home"));
    long handle = get(fs.open(dataFileOf(id), false)).orThrow().handle();
    for (long offset : List.of(0, PART)) {
      get(fs.punch(handle, offset, 1 << 20, false)).orThrow();
    }
    get(fs.release(handle)).orThrow();

    assertFails("InvalidPart", () -> complete("k", id, parts));
    complete("k", id, List.of(parts.getFirst(), uploadPart("k", id, 2, content)));

    assertThat(read(https, "k").asByteArray()).isEqualTo(content);
  }

  @Test
  void refusesPartsBeyondTheLimits() {
    String id = createUpload("k");
    IntFunction<CompletedPart> tiny =
        number ->
            CompletedPart.builder()
                .partNumber(number)
                .eTag(
                    http.uploadPart(
                            r -> r.bucket(bucket).key("k").uploadId(id).partNumber(number),
                            RequestBody.fromString("x"))
                        .eTag())
                .build();

    assertFails("InvalidArgument", () -> tiny.apply(10_001));
    assertFails(
        "EntityTooSmall", () -> complete("k", id, List.of(tiny.apply(1), tiny.apply(10_000))));
    assertThat(listed()).isEmpty();
  }

  @Test
  void refusesHeadersBeyondTheLimits() {
    assertFails(
        "MetadataTooLarge",
        () ->
            http.putObject(
                r -> r.bucket(bucket).key("k").metadata(Map.of("a", "x".repeat(2_048))),
                RequestBody.empty()));
    assertFails(
        "InvalidRequest",
        () -> http.getObject(r -> r.bucket(bucket).key("k").ifMatch("x".repeat(16 << 10))));
    assertThat(listed()).isEmpty();
  }

  @Test
  void closesIdleConnectionsAndThoseWithEndlessHeaders() throws IOException {
    URI impatient = serve("idle-timeout", "2s", new PrometheusRegistry());
    try (Socket idle = new Socket(impatient.getHost(), impatient.getPort());
        Socket slow = new Socket(impatient.getHost(), impatient.getPort())) {
      idle.setSoTimeout((int) LIMIT.toMillis());
      slow.setSoTimeout(200);
      slow.getOutputStream().write("GET / HTTP/1.1\r\nA: ".getBytes(UTF_8));

      // Too few bytes for the size limit, and too frequent ones for the idle timeout.
      assertThat(IntStream.range(0, 600).anyMatch(_ -> isClosedAfterAnotherByte(slow))).isTrue();
      assertThat(idle.getInputStream().read()).isEqualTo(-1);
    }
  }

  private static boolean isClosedAfterAnotherByte(Socket socket) {
    try {
      socket.getOutputStream().write('x');
      return socket.getInputStream().read() < 0;
    } catch (IOException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }

  @Test
  void repeatedAndUnlistedPartsDoNotReachTheObject() {
    byte[] content = randomBytes(2 * PART);
    String id = createUpload("k");
    uploadPart("k", id, 1, randomBytes(PART));
    uploadPart("k", id, 3, randomBytes(3 * PART));

    complete("k", id, List.of(uploadPart("k", id, 1, content), uploadPart("k", id, 2, content)));

    assertThat(read(http, "k").asByteArray()).isEqualTo(content);
    assertFails("NoSuchUpload", () -> http.listParts(r -> r.bucket(bucket).key("k").uploadId(id)));
  }

  /** Sends the head of a PUT to a presigned URL. */
  private static Socket beginPut(URL url, int length) throws IOException {
    Socket socket = new Socket(url.getHost(), url.getPort());
    socket.setSoTimeout((int) LIMIT.toMillis());
    String head =
        "PUT %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n"
            .formatted(url.getFile(), url.getAuthority(), length);
    socket.getOutputStream().write(head.getBytes(UTF_8));
    assertThat(socket.getInputStream().readNBytes(25))
        .asString(UTF_8)
        .isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
    return socket;
  }

  private static String finishPut(Socket socket, int length) throws IOException {
    socket.getOutputStream().write(new byte[length]);
    socket.shutdownOutput();
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  @Test
  void aStalledAttemptOfAPartCannotChangeTheCompletedObject() throws IOException {
    byte[] content = randomBytes(PART);
    String id = createUpload("k");
    try (S3Presigner presigner = S3Clients.presigner(endpoint, alice);
        Socket stalled =
            beginPut(
                presigner
                    .presignUploadPart(
                        p ->
                            p.signatureDuration(LIMIT)
                                .uploadPartRequest(
                                    r -> r.bucket(bucket).key("k").uploadId(id).partNumber(1)))
                    .url(),
                PART)) {
      complete("k", id, List.of(uploadPart("k", id, 1, content)));

      assertThat(finishPut(stalled, PART)).contains("NoSuchUpload");
    }
    assertThat(read(http, "k").asByteArray()).isEqualTo(content);
  }

  @Test
  void badBodiesStoreNothing() throws IOException {
    try (S3Presigner presigner = S3Clients.presigner(endpoint, alice);
        Socket cutOff =
            beginPut(
                presigner
                    .presignPutObject(
                        p ->
                            p.signatureDuration(LIMIT)
                                .putObjectRequest(r -> r.bucket(bucket).key("d/k")))
                    .url(),
                3 << 20)) {
      assertThat(finishPut(cutOff, 2 << 20)).contains("IncompleteBody");
    }
    assertFails(
        "BadDigest",
        () ->
            http.putObject(
                r -> r.bucket(bucket).key("d/k").checksumCRC32("AAAAAA=="),
                RequestBody.fromString("x")));
    assertFails(
        "SignatureDoesNotMatch",
        () ->
            put(
                S3Clients.connect(
                    endpoint, AwsBasicCredentials.create(alice.accessKeyId(), "wrong")),
                "d/k",
                ""));

    for (int size : List.of(1, 900_000)) { // too small for "Expect: 100-continue"
      assertFails(
          "NoSuchBucket",
          () ->
              http.putObject(
                  r -> r.bucket("missing").key("k"), RequestBody.fromBytes(randomBytes(size))));
    }

    assertThat(filesIn("")).isEmpty();
    assertThat(metrics.scrape().stream().map(m -> m.getMetadata().getName()))
        .contains("troupe_s3_requests");
  }

  @Test
  void browsersGetTheRulesOfTheBucket() throws Exception {
    put(http, "k", "text");
    CORSRule rule =
        CORSRule.builder()
            .allowedOrigins("https://*.test")
            .allowedMethods("GET")
            .allowedHeaders("*")
            .exposeHeaders("ETag")
            .build();
    http.putBucketCors(r -> r.bucket(bucket).corsConfiguration(c -> c.corsRules(rule)));
    try (S3Presigner presigner = S3Clients.presigner(endpoint, alice);
        HttpClient browser = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      URI link =
          presigner
              .presignGetObject(
                  p -> p.signatureDuration(LIMIT).getObjectRequest(r -> r.bucket(bucket).key("k")))
              .url()
              .toURI();
      for (URI uri : List.of(link, endpoint.resolve(link.getPath()))) {
        for (String origin : List.of("https://a.test", "https://a.invalid")) {
          HttpRequest preflight =
              HttpRequest.newBuilder(uri)
                  .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
                  .headers(
                      "Origin",
                      origin,
                      "Access-Control-Request-Method",
                      "GET",
                      "Access-Control-Request-Headers",
                      "range")
                  .build();
          assertThat(browser.send(preflight, HttpResponse.BodyHandlers.discarding()).statusCode())
              .isEqualTo(origin.endsWith("test") ? 200 : 403);
        }
      }

      HttpResponse<String> got =
          browser.send(
              HttpRequest.newBuilder(link).header("Origin", "https://a.test").build(),
              HttpResponse.BodyHandlers.ofString());

      assertThat(got.body()).isEqualTo("text");
      assertThat(got.headers().firstValue("Access-Control-Allow-Origin"))
          .contains("https://a.test");
    }
  }
}
