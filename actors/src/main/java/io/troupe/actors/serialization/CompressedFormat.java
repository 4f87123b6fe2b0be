package io.troupe.actors.serialization;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.errors.Result;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A serialized message, compressed. The DIR's lists shrink well, because they repeat the nodes'
 * ids.
 *
 * <pre>
 *   | 0x40 | zlib stream of the message, including its {@link SerializationFormat} |
 * </pre>
 */
final class CompressedFormat {
  static final byte MARKER = 0x40;

  /**
   * A frame without its headers. No release could receive a larger message, so compressing only
   * those needs no negotiation.
   */
  private static final int MAX_PLAIN_BYTES = (2 << 20) - 1024;

  private CompressedFormat() {}

  static boolean isNeeded(Object message, int bytes) {
    return bytes > MAX_PLAIN_BYTES && growsWithCluster(message);
  }

  private static boolean growsWithCluster(Object message) {
    return switch (message) {
      case ClusterViewDelta _, ClusterUpdate _, ClusterPolicies _, PartitionStatus _ -> true;
      case ReplyEnvelope envelope -> growsWithCluster(envelope.reply());
      case Result.Ok<?>(Object value) -> growsWithCluster(value);
      case List<?> list -> !list.isEmpty() && growsWithCluster(list.getFirst());
      default -> false;
    };
  }

  static byte[] encode(byte[] plain) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.write(MARKER);
    try (DeflaterOutputStream out = new DeflaterOutputStream(bytes)) {
      out.write(plain);
    } catch (IOException e) {
      throw new SerializationException("cannot compress a message", e);
    }
    return bytes.toByteArray();
  }

  static byte[] decode(byte[] bytes, int maxBytes) {
    try (var in = new InflaterInputStream(new ByteArrayInputStream(bytes, 1, bytes.length - 1))) {
      byte[] plain = in.readNBytes(maxBytes);
      if (in.read() >= 0 || plain.length == 0 || plain[0] == MARKER) {
        throw new SerializationException("a compressed message is empty, nested or too large");
      }
      return plain;
    } catch (IOException e) {
      throw new SerializationException("corrupt message: " + e.getMessage(), e);
    }
  }
}
