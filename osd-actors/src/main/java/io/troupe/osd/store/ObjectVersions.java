package io.troupe.osd.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.cache.ObjectVersion;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/**
 * Computes the {@link ObjectVersion}s of a file's objects. Only for the thread of the file's owner.
 */
public final class ObjectVersions {
  private ObjectVersions() {}

  /**
   * Returns the versions of consecutive objects, without the holes at the end.
   *
   * @param snapshot 0 for the live file
   * @throws ObjectStoreException as a read would, and EIO if the index may have lost objects
   */
  public static List<ObjectVersion> list(FileDataHandle file, int snapshot, long first, int count)
      throws ObjectStoreException {
    file.content().requireNoPossibleLoss(first);
    long end =
        Math.min(
            first + count,
            snapshot == 0 ? file.content().objectLimit() : file.versions().objectLimit(snapshot));
    List<ObjectVersion> versions = new ArrayList<>();
    for (long object = first; object < end; object++) {
      versions.add(
          of(
              snapshot == 0
                  ? file.content().locate(object, 0, 1)
                  : file.versions().locate(snapshot, object, 0, 1)));
    }
    while (!versions.isEmpty() && versions.getLast().isHole()) {
      versions.removeLast();
    }
    return versions;
  }

  /**
   * Returns the version of the object that a read has located. Checksums alone would not do, since
   * different blocks can have the same one. The digest therefore includes the store and the
   * locations, where a sealed block is never overwritten, and the bytes of inline blocks.
   */
  public static ObjectVersion of(ObjectReadPlan located) {
    BlockMap map = located.map();
    int blocks = 0;
    boolean isSealed = !map.isPossiblyIncomplete() && !map.hasLostBlocks();
    MessageDigest digest = sha256();
    for (int block = 0; block < map.blocks(); block++) {
      blocks = map.isHole(block) ? blocks : block + 1;
      isSealed &= !map.isFresh(block);
      if (map.isInline(block)) {
        map.inlineBytes(block).ifPresent(digest::update);
      }
    }
    if (!isSealed) {
      return ObjectVersion.unversioned(blocks * BlockMap.BLOCK_BYTES);
    }
    if (blocks == 0) {
      return ObjectVersion.HOLE;
    }
    digest.update(map.encode(false));
    ByteBuffer hash =
        ByteBuffer.wrap(
            digest.digest(located.owner().blocks().store().osd().toString().getBytes(UTF_8)));
    return new ObjectVersion(hash.getLong(), hash.getLong(), blocks * BlockMap.BLOCK_BYTES);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }
}
