package io.troupe.gateway.nio;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The part of a URI that identifies a volume.
 *
 * @param address {@code HOST:PORT} of a node
 */
record VolumeUri(String address, String volume) {
  /** A volume and a path in it. */
  record VolumeAndPath(VolumeUri volumeUri, byte[] path) {}

  /**
   * Parses a URI.
   *
   * @throws IllegalArgumentException unless it has the form {@code troupe://HOST:PORT/VOLUME/PATH}
   */
  static VolumeAndPath parse(URI uri) {
    String address = uri.getRawAuthority();
    String path = uri.getRawPath();
    if (!TroupeFileSystemProvider.SCHEME.equalsIgnoreCase(uri.getScheme())
        || address == null
        || address.contains("@")
        || !address.matches(".+:\\d{1,5}")
        || path == null
        || !path.matches("/[^/]+(/.*)?")
        || uri.getRawQuery() != null
        || uri.getRawFragment() != null) {
      throw new IllegalArgumentException(
          "expected a URI of the form troupe://HOST:PORT/VOLUME/PATH, not " + uri);
    }
    int end = path.indexOf('/', 1);
    String volume = end < 0 ? path.substring(1) : path.substring(1, end);
    return new VolumeAndPath(
        new VolumeUri(
            address.toLowerCase(Locale.ROOT),
            PathStringCodec.decode(PathStringCodec.ofUri(volume))),
        end < 0 ? new byte[] {'/'} : PathStringCodec.ofUri(path.substring(end)));
  }

  /** The URI of a path in the volume. */
  URI uri(byte[] path) {
    return URI.create(this + PathStringCodec.toUri(path));
  }

  @Override
  public String toString() {
    return TroupeFileSystemProvider.SCHEME
        + "://"
        + address
        + "/"
        + PathStringCodec.toUri(volume.getBytes(StandardCharsets.UTF_8)).replace("/", "%2F");
  }
}
