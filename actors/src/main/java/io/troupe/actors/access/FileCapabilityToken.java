package io.troupe.actors.access;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A token, signed by an MRC, that lets the holder of one key read or write one file, or a range of
 * files with consecutive inode numbers. Big endian:
 *
 * <pre>
 *   | format u8 | signer uuid | its key's number i64 | bearer uuid | volume uuid | inode i64 |
 *   | rights u8 | view i32 | until, ms i64 | OSDs u16 | each a uuid |
 *   | only in format 2: files u16 | only in format 3: snapshot i32 | HMAC-SHA-256 of all before |
 * </pre>
 *
 * @param bearer the id of the client's key
 * @param rights {@link PermissionBits#READ}, {@link PermissionBits#WRITE} or both
 * @param osds the OSDs that store the data in that view
 * @param files how many inode numbers it covers, beginning with that of {@code file}
 * @param snapshot the only snapshot that may be read; 0 for a capability that covers only live data
 */
public record FileCapabilityToken(
    NodeId signer,
    long keyNumber,
    UUID bearer,
    FileId file,
    int rights,
    int view,
    Instant expiresAt,
    List<OsdId> osds,
    int files,
    int snapshot) {
  /** Stays below a minute, even when added to the time for which a gate caches path checks. */
  public static final Duration VALIDITY = Duration.ofSeconds(50);

  private static final byte FORMAT = 1;
  private static final byte RANGE_FORMAT = 2;
  private static final byte SNAPSHOT_FORMAT = 3;
  private static final String HMAC = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;
  private static final int UUID_BYTES = 16;
  private static final int FIXED_BYTES =
      1 + 3 * UUID_BYTES + 3 * Long.BYTES + 1 + Integer.BYTES + Short.BYTES;

  public FileCapabilityToken {
    osds = List.copyOf(osds);
    if (snapshot != 0 && files != 1) {
      throw new IllegalArgumentException(
          "a capability for a snapshot covers one file, not " + files);
    }
  }

  public boolean covers(FileId other) {
    return other.volume().equals(file.volume())
        && Long.compareUnsigned(other.inode() - file.inode(), files) < 0;
  }

  public List<FileId> covered() {
    return IntStream.range(0, files)
        .mapToObj(i -> new FileId(file.volume(), file.inode() + i))
        .toList();
  }

  private static int length(int osds, int format) {
    int optionalBytes =
        format == RANGE_FORMAT ? Short.BYTES : format == SNAPSHOT_FORMAT ? Integer.BYTES : 0;
    return FIXED_BYTES + osds * UUID_BYTES + optionalBytes + SIGNATURE_BYTES;
  }

  public boolean allows(int wanted) {
    return (rights & wanted) == wanted;
  }

  /** Returns the encoded and signed form that the client receives. */
  public byte[] signed(byte[] secret) {
    byte format = snapshot != 0 ? SNAPSHOT_FORMAT : files > 1 ? RANGE_FORMAT : FORMAT;
    ByteBuffer out = ByteBuffer.allocate(length(osds.size(), format));
    put(out.put(format), signer.uuid()).putLong(keyNumber);
    put(put(out, bearer), file.volume().uuid()).putLong(file.inode());
    out.put((byte) rights)
        .putInt(view)
        .putLong(expiresAt.toEpochMilli())
        .putShort((short) osds.size());
    osds.forEach(osd -> put(out, osd.uuid()));
    if (files > 1) {
      out.putShort((short) files);
    } else if (snapshot != 0) {
      out.putInt(snapshot);
    }
    return out.put(signature(out.array(), secret)).array();
  }

  private static ByteBuffer put(ByteBuffer out, UUID uuid) {
    return out.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
  }

  /** Decodes a capability without verifying its signature; empty if it is malformed. */
  public static Optional<FileCapabilityToken> read(byte[] signed) {
    ByteBuffer in = ByteBuffer.wrap(signed);
    int format = signed.length < FIXED_BYTES ? 0 : in.get();
    if (format < FORMAT || format > SNAPSHOT_FORMAT) {
      return Optional.empty();
    }
    int osds = Short.toUnsignedInt(in.getShort(FIXED_BYTES - Short.BYTES));
    if (signed.length != length(osds, format)) {
      return Optional.empty();
    }
    return Optional.of(
        new FileCapabilityToken(
            new NodeId(uuid(in)),
            in.getLong(),
            uuid(in),
            new FileId(new VolumeId(uuid(in)), in.getLong()),
            in.get(),
            in.getInt(),
            Instant.ofEpochMilli(in.getLong()),
            osds(in),
            format == RANGE_FORMAT ? Short.toUnsignedInt(in.getShort()) : 1,
            format == SNAPSHOT_FORMAT ? in.getInt() : 0));
  }

  private static List<OsdId> osds(ByteBuffer in) {
    int count = Short.toUnsignedInt(in.getShort());
    return Stream.generate(() -> new OsdId(uuid(in))).limit(count).toList();
  }

  private static UUID uuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }

  /** Verifies the signature of bytes that {@link #read} has accepted. */
  public static boolean isSignedWith(byte[] signed, byte[] secret) {
    return MessageDigest.isEqual(
        signature(signed, secret),
        Arrays.copyOfRange(signed, signed.length - SIGNATURE_BYTES, signed.length));
  }

  private static byte[] signature(byte[] signed, byte[] secret) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(secret, HMAC));
      mac.update(signed, 0, signed.length - SIGNATURE_BYTES);
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no " + HMAC, e);
    }
  }
}
