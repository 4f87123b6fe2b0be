import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;

/**
 * The Java reader of striping.sh. Its arguments are NODE VOLUME KIND COPY, where KIND is "client"
 * or "nio". It reads /warm, then copies /f to the local file COPY, and writes the MiB/s of that
 * copy, including the open and the close, to COPY.rate.
 */
public final class StreamRead {
  /** The default of the JDK's buffered streams and readers. */
  private static final int READ_BYTES = 8192;

  public static void main(String[] args) throws IOException {
    Path copy = Path.of(args[3]);
    URI uri = URI.create("troupe://" + args[0] + "/" + args[1]);
    try (TroupeClient client = TroupeClient.connect(args[0]);
        TroupeVolume volume = client.openVolume(args[1]).toCompletableFuture().join();
        FileSystem fs = FileSystems.newFileSystem(uri, Map.of("client", client))) {
      double seconds = 0;
      for (String path : new String[] {"/warm", "/f"}) {
        Files.deleteIfExists(copy);
        long start = System.nanoTime();
        if (args[2].equals("nio")) {
          copy(Files.newInputStream(fs.getPath(path)), copy);
        } else {
          try (TroupeFile file = volume.open(path).toCompletableFuture().join()) {
            copy(file.inputStream(0), copy);
          }
        }
        seconds = (System.nanoTime() - start) / 1e9;
      }
      double rate = Files.size(copy) / seconds / (1 << 20);
      Files.writeString(Path.of(copy + ".rate"), String.format(Locale.ROOT, "%.1f", rate));
    }
    System.exit(0);
  }

  private static void copy(InputStream in, Path to) throws IOException {
    try (in;
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(to), 1 << 20)) {
      byte[] buffer = new byte[READ_BYTES];
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        out.write(buffer, 0, n);
      }
    }
  }
}
