package io.troupe.s3.store;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

  public OpenObject open(String key) {
    return withInode(key, found -> open(key, found)).orElseThrow(ObjectReader::missing);
  }

  /** A file's metadata is set before its name, so it can be read before the file is open. */
  private Optional<OpenObject> open(String key, Attributes found) {
    if (found.isDirectory()) {
      return describe(key, found, Errno.ENODATA)
          .map(object -> new OpenObject(volume(), object, Optional.empty()));
    }
    CompletableFuture<Result<byte[]>> asked =
        volume().start(() -> volume().fs().getXattr(found.inode(), Xattrs.OBJECT));
    Optional<OpenFile> file = volume().open(found.inode(), PermissionBits.READ);
    Result<byte[]> xattr = asked.join();
    if (file.isEmpty()
        || (xattr instanceof Result.Failed<byte[]> f && f.errno() != Errno.ENODATA)) {
      file.ifPresent(OpenFile::close);
      UserVolume.valueUnless(xattr, Errno.ENOENT, Errno.ESTALE, Errno.ENODATA);
      return Optional.empty();
    }
    Attributes opened = file.get().attributesAtOpen();
    ObjectMetadata metadata =
        ObjectMetadata.decode(UserVolume.valueUnless(xattr, Errno.ENODATA), opened);
    return Optional.of(new OpenObject(volume(), new StoredObject(key, opened, metadata), file));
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
