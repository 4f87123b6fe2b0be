package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.DifferentialFileSystemFuzzer;
import io.troupe.testkit.FreePortFinder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.apache.sshd.client.SshClient;
import org.apache.sshd.client.config.hosts.HostConfigEntryResolver;
import org.apache.sshd.client.keyverifier.AcceptAllServerKeyVerifier;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.common.keyprovider.KeyIdentityProvider;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.keyprovider.SimpleGeneratorHostKeyProvider;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClient.OpenMode;
import org.apache.sshd.sftp.client.SftpClientFactory;
import org.apache.sshd.sftp.common.SftpException;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests access to a real node's volumes through {@code java.nio.file}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class NioFileSystemIntegrationTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final Config config =
      ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());

  @TempDir static Path dir;

  private String address;
  private TroupeProcess node;
  private FileSystem home;

  @BeforeAll
  void start() throws IOException {
    int port = FreePortFinder.find();
    address = "127.0.0.1:" + port;
    node =
        TEST_JVM.start(
            "is running",
            List.of(
                "node",
                "--roles",
                "dir,mrc,osd,gateway",
                "--data",
                dir.resolve("data").toString(),
                "--port",
                Integer.toString(port)));
    TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address)).close();
    home =
        FileSystems.newFileSystem(
            uri("home"), Map.of("config", config, "umask", umask(), "uid", 5));
  }

  @AfterAll
  void stop() throws IOException {
    try (TroupeProcess ends = node) {
      home.close();
      ends.terminate();
    }
  }

  private URI uri(String path) {
    return URI.create("troupe://" + address + "/" + path);
  }

  /** Determines the umask of this process. */
  private static int umask() throws IOException {
    Path made = Files.createDirectory(dir.resolve("of-umask"));
    String permissions = PosixFilePermissions.toString(Files.getPosixFilePermissions(made));
    return IntStream.range(0, 9)
        .filter(i -> permissions.charAt(i) == '-')
        .map(i -> 0400 >>> i)
        .sum();
  }

  @Test
  void urisResolveInAnOpenVolume() throws IOException {
    Path file = Path.of(uri("home/by%20uri"));
    Files.writeString(file, "text");

    assertThat(Files.readString(home.getPath("/by uri"))).isEqualTo("text");
    assertThat(file.toUri()).isEqualTo(uri("home/by%20uri"));
    assertThat(Files.getAttribute(file, "unix:uid")).isEqualTo(5);
    assertThatThrownBy(() -> FileSystems.newFileSystem(uri("home"), Map.of()))
        .isInstanceOf(FileSystemAlreadyExistsException.class);
    assertThatThrownBy(() -> Path.of(uri("other/file")))
        .isInstanceOf(FileSystemNotFoundException.class);
    assertThatThrownBy(() -> FileSystems.newFileSystem(uri("other"), Map.of("config", config)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("other");
    Files.delete(file);
  }

  @Test
  void behavesLikeALocalFileSystem() throws IOException {
    Path mirror = Files.createDirectories(dir.resolve("mirror").resolve("model"));
    Path model = Files.createDirectories(home.getPath("/mirror/model"));

    DifferentialFileSystemFuzzer.run(model, mirror, Long.getLong("seed", 1), 200);
  }

  @Test
  void usesSuppliedClientAndLeavesItOpen() throws IOException {
    try (TroupeClient client = TroupeClient.connect(address, config);
        TroupeVolume volume = client.openVolume("home").toCompletableFuture().join()) {
      // A different host name yields a separate file system.
      URI other = URI.create(uri("home").toString().replace("127.0.0.1", "localhost"));
      try (FileSystem fs = FileSystems.newFileSystem(other, Map.of("client", client))) {
        Files.createDirectories(fs.getPath("/tree/a/b"));
        Files.writeString(fs.getPath("/tree/a/f"), "text");
      }
      streams(volume);
      volume.deleteTree("/tree").toCompletableFuture().join();

      assertThat(Files.exists(home.getPath("/tree"))).isFalse();
    }
  }

  @Test
  void aStreamSeesWritesAndTruncatesWithinItsReadAhead() throws IOException {
    int step = 5 << 18;
    byte[] bytes = new byte[6 * step];
    new Random(1).nextBytes(bytes);
    Path file = Files.write(home.getPath("/read-ahead"), bytes);
    try (InputStream in = Files.newInputStream(file);
        FileChannel writer = FileChannel.open(file, StandardOpenOption.WRITE)) {
      assertThat(in.readNBytes(step)).isEqualTo(Arrays.copyOf(bytes, step));

      bytes[step + 5]++;
      writer.write(ByteBuffer.wrap(bytes, step + 5, 1), step + 5);
      assertThat(in.readNBytes(step)).isEqualTo(Arrays.copyOfRange(bytes, step, 2 * step));

      writer.truncate(2 * step + 9);
      assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(bytes, 2 * step, 2 * step + 9));

      writer.write(ByteBuffer.wrap(new byte[] {7}), 2 * step + 9);
      assertThat(in.readAllBytes()).containsExactly(7);
    }
    Files.delete(file);
  }

  @Test
  void aStreamSeesAnotherClientsOverwriteTruncateAndAppend() throws IOException {
    int mib = 1 << 20;
    Path file = Files.write(home.getPath("/shared"), new byte[4 * mib]);
    try (FileSystem other = openWithAnotherClient();
        FileChannel writer = FileChannel.open(other.getPath("/shared"), StandardOpenOption.WRITE);
        InputStream in = Files.newInputStream(file)) {
      assertThat(in.readNBytes(mib / 2)).hasSize(mib / 2);

      writer.write(ByteBuffer.wrap(new byte[] {7}), mib / 2);
      assertThat(in.read()).isEqualTo(7);

      writer.truncate(mib / 2 + 3);
      assertThat(in.readNBytes(100)).hasSize(2);

      writer.write(ByteBuffer.wrap(new byte[] {8}), mib / 2 + 3);
      writer.force(true);
      assertThat(in.readAllBytes()).containsExactly(8);
    }
    Files.delete(file);
  }

  @Test
  void aBulkReaderGetsCurrentDataAgainAfterReadAllBytes() throws IOException {
    int mib = 1 << 20;
    Path file = Files.write(home.getPath("/tailed"), new byte[mib]);
    try (FileSystem other = openWithAnotherClient();
        FileChannel writer = FileChannel.open(other.getPath("/tailed"), StandardOpenOption.WRITE);
        InputStream in = Files.newInputStream(file)) {
      assertThat(in.readNBytes(mib)).hasSize(mib);
      assertThat(in.readAllBytes()).isEmpty();
      writer.write(ByteBuffer.allocate(mib), mib);
      writer.force(true);
      assertThat(in.readNBytes(mib / 2 + 1)).hasSize(mib / 2 + 1);

      writer.write(ByteBuffer.wrap(new byte[] {7}), mib + mib / 2 + 1);

      assertThat(in.read()).isEqualTo(7);
    }
    Files.delete(file);
  }

  @Test
  void eachLockDiscardsWhatAStreamHasReadAhead() throws IOException {
    int step = 5 << 18;
    Path file = Files.write(home.getPath("/locked"), new byte[4 * step]);
    try (FileSystem other = openWithAnotherClient();
        FileChannel writer = FileChannel.open(other.getPath("/locked"), StandardOpenOption.WRITE);
        FileChannel locker = FileChannel.open(file, StandardOpenOption.WRITE);
        InputStream in = Files.newInputStream(file)) {
      assertThat(in.readNBytes(step)).hasSize(step);

      for (long offset = step; offset <= 2L * step; offset += step) {
        try (FileLock _ = writer.lock()) {
          writer.write(ByteBuffer.wrap(new byte[] {7}), offset);
        }
        try (FileLock _ = locker.lock()) {
          assertThat(in.readNBytes(step)[0]).isEqualTo((byte) 7);
        }
      }
    }
    Files.delete(file);
  }

  private FileSystem openWithAnotherClient() throws IOException {
    URI other = URI.create(uri("home").toString().replace("127.0.0.1", "localhost"));
    return FileSystems.newFileSystem(other, Map.of("config", config));
  }

  private static void streams(TroupeVolume volume) throws IOException {
    byte[] bytes = new byte[3_000_000];
    new Random(1).nextBytes(bytes);
    try (TroupeFile file = volume.createNew("/tree/long").toCompletableFuture().join()) {
      try (OutputStream out = file.outputStream(0)) {
        for (int i = 0; i < bytes.length; i += 10_000) {
          out.write(bytes, i, 10_000);
        }
      }
      try (OutputStream out = file.appendingStream()) {
        out.write(7);
      }
      assertThat(file.size().toCompletableFuture().join()).isEqualTo(bytes.length + 1);
      try (InputStream in = file.inputStream(0)) {
        byte[] read = in.readAllBytes();
        assertThat(Arrays.copyOf(read, bytes.length)).isEqualTo(bytes);
        assertThat(read[bytes.length]).isEqualTo((byte) 7);
      }
    }
    assertThatThrownBy(() -> volume.createNew("/tree/long").toCompletableFuture().join())
        .hasMessageContaining("EEXIST");
  }

  /** Exports the volume with Apache MINA's server, and accesses it with MINA's client. */
  @Test
  void worksBehindAnSftpServer() throws IOException {
    Path top = Files.createDirectory(home.getPath("/sftp"));
    try (SshServer server = SshServer.setUpDefaultServer();
        SshClient client = SshClient.setUpDefaultClient()) {
      server.setHost("127.0.0.1");
      server.setPort(0);
      server.setKeyPairProvider(new SimpleGeneratorHostKeyProvider(dir.resolve("host-key")));
      server.setPasswordAuthenticator((user, password, session) -> password.equals("of the test"));
      server.setFileSystemFactory(new VirtualFileSystemFactory(top));
      server.setSubsystemFactories(List.of(new SftpSubsystemFactory()));
      server.start();
      client.setHostConfigEntryResolver(HostConfigEntryResolver.EMPTY);
      client.setKeyIdentityProvider(KeyIdentityProvider.EMPTY_KEYS_PROVIDER);
      client.setServerKeyVerifier(AcceptAllServerKeyVerifier.INSTANCE);
      client.start();
      try (ClientSession session =
          client.connect("user", "127.0.0.1", server.getPort()).verify(LIMIT).getSession()) {
        session.addPasswordIdentity("of the test");
        session.auth().verify(LIMIT);
        try (SftpClient sftp = SftpClientFactory.instance().createSftpClient(session)) {
          use(sftp, top);
        }
      }
    }
    assertThat(home.isOpen()).isTrue();
  }

  private static void use(SftpClient sftp, Path top) throws IOException {
    byte[] bytes = new byte[1_000_000];
    new Random(2).nextBytes(bytes);
    sftp.mkdir("/up");
    try (SftpClient.CloseableHandle h =
        sftp.open("/up/part", EnumSet.of(OpenMode.Write, OpenMode.Create))) {
      sftp.write(h, 0, bytes, 0, 20_000);
    }
    int there = (int) sftp.stat("/up/part").getSize();
    assertThat(there).isEqualTo(20_000);
    try (SftpClient.CloseableHandle h = sftp.open("/up/part", EnumSet.of(OpenMode.Write))) {
      for (int at = there; at < bytes.length; at += 20_000) {
        sftp.write(h, at, bytes, at, 20_000);
      }
    }
    sftp.rename("/up/part", "/up/whole ä");
    sftp.setStat("/up/whole ä", new SftpClient.Attributes().perms(0600));
    sftp.symLink("/link", "up");

    assertThat(Files.readAllBytes(top.resolve("up/whole ä"))).isEqualTo(bytes);
    try (InputStream in = sftp.read("/up/whole ä")) {
      assertThat(in.readAllBytes()).isEqualTo(bytes);
    }
    sftp.put(new ByteArrayInputStream("put".getBytes(UTF_8)), "/up/put");
    Set<String> names = new HashSet<>();
    StreamSupport.stream(sftp.readDir("/up").spliterator(), false)
        .forEach(e -> names.add(e.getFilename()));
    assertThat(names).containsExactlyInAnyOrder(".", "..", "whole ä", "put");
    assertThat(sftp.lstat("/up/whole ä").getPermissions() & 0777).isEqualTo(0600);

    assertThatThrownBy(() -> sftp.rmdir("/up")).isInstanceOf(SftpException.class);
    sftp.remove("/up/put");
    sftp.remove("/up/whole ä");
    sftp.rmdir("/up");
    assertThatThrownBy(() -> sftp.stat("/up")).isInstanceOf(SftpException.class);
  }
}
