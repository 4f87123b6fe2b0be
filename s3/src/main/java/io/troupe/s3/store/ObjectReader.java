package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.fs.FetchedFile;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.util.Optional;
import java.util.function.Function;

/** Finds and opens the objects of a bucket. */
public record ObjectReader(Bucket bucket) {
  private UserVolume volume() {
    return bucket.volume();
  }

  public static S3Exception missing() {
    return S3Error.NO_SUCH_KEY.because("the bucket has no object with this key");
  }

  /** Returns the file, or the directory if that is an object. */
  private Optional<Attributes> find(ObjectKey key) {
    Bucket.Ancestors ancestors = bucket.resolve(key.directories());
    Attributes directory = ancestors.deepest();
    if (!ancestors.isComplete()) {
      return Optional.empty();
    }
    return key.isDirectory()
        ? Optional.of(directory)
            .filter(
                a -> DirectoryKind.of(volume(), a).isObject(() -> volume().isKnownEmpty(a.inode())))
        : volume()
            .lookup(directory.inode(), key.file().orElseThrow())
            .filter(Attributes::isRegular);
  }

  /**
   * Applies a function to the inode of a key.
   *
   * @param use returns empty if the inode has been replaced since the lookup
   */
  private <T> Optional<T> withInode(String key, Function<Attributes, Optional<T>> use) {
    Optional<ObjectKey> parsed = ObjectKey.parse(key);
    for (int i = 0; i < UserVolume.MAX_ATTEMPTS; i++) {
      Optional<Attributes> found = parsed.flatMap(this::find);
      Optional<T> used = found.flatMap(use);
      if (found.isEmpty() || used.isPresent()) {
        return used;
      }
    }
    throw UserVolume.contended();
  }

  public Optional<StoredObject> stat(String key) {
    return withInode(key, found -> describe(key, found, Errno.ENODATA));
  }

  /** Like {@link #stat}, but gives a file that the user may not read an opaque ETag. */
  Optional<StoredObject> statForListing(String key) {
    return withInode(key, found -> describe(key, found, Errno.ENODATA, Errno.EACCES));
  }

  private Optional<StoredObject> describe(String key, Attributes found, Errno... withoutMetadata) {
    Result<byte[]> xattr =
        volume().attempt(() -> volume().fs().getXattr(found.inode(), Xattrs.OBJECT));
    return UserVolume.failedWith(xattr, Errno.ENOENT, Errno.ESTALE)
        ? Optional.empty()
        : Optional.of(
            new StoredObject(
                key,
                found,
                ObjectMetadata.decode(UserVolume.valueUnless(xattr, withoutMetadata), found)));
  }

  /** Opens an object, and reads none of it yet. */
  public OpenObject open(String key) {
    return open(key, 0);
  }

  /** Opens an object of which the caller will read everything; a small one is read at once. */
  public OpenObject openWhole(String key) {
    return open(key, BufferPool.OWN_BYTES);
  }

  private OpenObject open(String text, int maxBytes) {
    ObjectKey key = ObjectKey.parse(text).orElseThrow(ObjectReader::missing);
    if (key.isDirectory()) {
      return OpenObject.of(volume(), stat(text).orElseThrow(ObjectReader::missing), new byte[0]);
    }
    for (int i = 0; i < UserVolume.MAX_ATTEMPTS; i++) {
      Bucket.Ancestors ancestors = bucket.resolve(key.directories());
      if (!ancestors.isComplete()) {
        throw missing();
      }
      Result<FetchedFile> fetched =
          volume().fetch(ancestors.deepest().inode(), key.file().orElseThrow(), maxBytes);
      if (!UserVolume.failedWith(fetched, Errno.ESTALE)) {
        return toObject(
            text, UserVolume.valueUnless(fetched, Errno.ENOENT).orElseThrow(ObjectReader::missing));
      }
      bucket.requireExisting();
    }
    throw UserVolume.contended();
  }

  private OpenObject toObject(String key, FetchedFile file) {
    StoredObject object =
        new StoredObject(
            key, file.attributes(), ObjectMetadata.decode(file.xattr(), file.attributes()));
    return switch (file) {
      case FetchedFile.Whole whole -> OpenObject.of(volume(), object, whole.content());
      case FetchedFile.Open open ->
          OpenObject.of(
              object, new OpenFile(volume(), new OpenedFile(open.handle(), open.attributes())));
    };
  }

  /** Returns the parts of an object from a multipart upload. */
  public Optional<PartTable> parts(StoredObject object) {
    return object
        .metadata()
        .upload()
        .flatMap(_ -> volume().xattr(object.attributes().inode(), Xattrs.PARTS))
        .flatMap(
            bytes ->
                PartTable.decode(
                    bytes,
                    object.sizeBytes(),
                    object.metadata().checksum().map(Checksum::algorithm)));
  }
}
