package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.XattrMode;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.Conditions;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.Tags;
import java.io.IOException;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Stores and deletes the object with one key. The content goes into a file without a name, which
 * the MRC deletes if the request or the gateway fails. One link then names it and removes its
 * predecessor.
 */
public record ObjectWriter(Bucket bucket, ObjectKey key, Conditions conditions) {
  /** The limit of S3. */
  public static final long MAX_OBJECT_BYTES = 5L << 40;

  private UserVolume volume() {
    return bucket.volume();
  }

  /** Returns a writer that cannot undo a PUT which follows the reading of this object. */
  public ObjectWriter onlyOver(StoredObject object) {
    Optional<String> etag = Optional.of(object.metadata().etag());
    conditions.checkWrite(etag);
    return new ObjectWriter(
        bucket, key, new Conditions(etag, Optional.empty(), Optional.empty(), Optional.empty()));
  }

  /** Stores the content, and returns once the object is durable. */
  public StoredObject put(DigestingStream content, SortedMap<String, String> headers, Tags tags)
      throws IOException {
    if (conditions.concernEtag()) {
      checkConditions(); // spares the client a transfer that would be refused
    }
    if (key.isDirectory()) {
      return putDirectory(content, headers, tags);
    }
    try (OpenFile file = stage(bucket, key)) {
      file.write(content, content.length(), 0);
      ContentDigest digest = content.finish();
      file.sync();
      return publish(file.inode(), digest.sizeBytes(), ObjectMetadata.of(digest, headers), tags);
    }
  }

  /**
   * Creates a file for a key. It inherits the group, default ACL, quotas and replica count of the
   * deepest existing directory, as the missing directories will.
   */
  static OpenFile stage(Bucket bucket, ObjectKey key) {
    for (int i = 0; i < UserVolume.MAX_ATTEMPTS; i++) {
      Optional<OpenFile> file =
          bucket.volume().createUnnamed(bucket.resolveForWriting(key).deepest().inode());
      if (file.isPresent()) {
        return file.get();
      }
      bucket.requireExisting();
    }
    throw UserVolume.contended();
  }

  /** Gives a synced file its metadata, and then its name. */
  StoredObject publish(long inode, long sizeBytes, ObjectMetadata metadata, Tags tags) {
    Attributes synced = volume().call(() -> volume().fs().getAttributes(inode));
    if (synced.sizeBytes() != sizeBytes) {
      throw new FsException(
          Errno.EIO, "the new file has " + synced.sizeBytes() + " bytes instead of " + sizeBytes);
    }
    // Parallel writes and parts leave temporary gaps, after which lost data would pass for a hole.
    Attributes file =
        sizeBytes > BufferPool.OWN_BYTES
            ? volume().call(() -> volume().fs().reportNoGaps(synced))
            : synced;
    volume().setXattr(inode, Xattrs.OBJECT, metadata.encode(file));
    if (!tags.values().isEmpty()) {
      bucket.setTags(file, tags);
    }
    try {
      link(inode);
    } catch (S3Exception | FsException e) {
      pruneAfter(e);
      throw e;
    }
    return new StoredObject(key.text(), file, metadata);
  }

  private void link(long inode) {
    for (int i = 0; !tryLink(inode); i++) {
      bucket.requireExisting();
      if (i == UserVolume.MAX_ATTEMPTS) {
        throw UserVolume.contended();
      }
    }
  }

  /** Removes the directories that a refused link has left, unless the cluster does not answer. */
  private void pruneAfter(RuntimeException failure) {
    if (!(failure instanceof FsException f && f.errno() == Errno.EIO)) {
      try {
        bucket.prune(key, bucket.resolve(key.directories()));
      } catch (FsException e) {
        failure.addSuppressed(e);
      }
    }
  }

  /**
   * Replaces the headers and tags of the object that the key has had. A concurrent PUT then counts
   * as the later change.
   */
  public StoredObject replaceMetadata(
      StoredObject object, SortedMap<String, String> headers, Tags tags) {
    ObjectMetadata old = object.metadata();
    conditions.checkWrite(Optional.of(old.etag()));
    ObjectMetadata metadata = new ObjectMetadata(old.etag(), old.checksum(), old.upload(), headers);
    volume()
        .setXattr(object.attributes().inode(), Xattrs.OBJECT, metadata.encode(object.attributes()));
    bucket.setTags(object.attributes(), tags);
    return new StoredObject(object.key(), object.attributes(), metadata);
  }

  private Optional<StoredObject> checkConditions() {
    Optional<StoredObject> present = new ObjectReader(bucket).stat(key.text());
    conditions.checkWrite(present.map(object -> object.metadata().etag()));
    return present;
  }

  /** The MRC refuses the link if the file that met the conditions has changed since. */
  private boolean tryLink(long inode) {
    Optional<StoredObject> present =
        conditions.concernEtag() ? checkConditions() : Optional.empty();
    Optional<Attributes> made = bucket.makeDirectories(key);
    if (made.isEmpty()) {
      return false;
    }
    long directory = made.get().inode();
    Name name = key.file().orElseThrow();
    Result<Attributes> linked =
        !conditions.concernEtag()
            ? volume().linkOver(inode, directory, name)
            : volume()
                .attempt(
                    () ->
                        present.isPresent()
                            ? volume()
                                .fs()
                                .linkReplacing(
                                    inode,
                                    directory,
                                    name,
                                    ExpectedInode.of(present.get().attributes()))
                            : volume().fs().link(inode, directory, name));
    if (UserVolume.failedWith(linked, Errno.EEXIST)) {
      Optional<Attributes> other = volume().lookup(directory, name).filter(a -> !a.isRegular());
      if (other.isPresent() && !bucket.removeEmptyTree(directory, name, other.get())) {
        throw Bucket.conflict();
      }
      return false;
    }
    return UserVolume.valueUnless(linked, Errno.ENOENT, Errno.ESTALE).isPresent();
  }

  private StoredObject putDirectory(
      DigestingStream content, SortedMap<String, String> headers, Tags tags) throws IOException {
    if (content.read() >= 0) {
      throw S3Error.INVALID_ARGUMENT.because(
          "a key that ends in a slash is a directory, and can have no content");
    }
    if (conditions.ifMatch().isPresent() || !conditions.ifNoneMatch().orElse("*").equals("*")) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "a key that ends in a slash supports only the condition If-None-Match: *");
    }
    ObjectMetadata metadata = ObjectMetadata.of(content.finish(), headers);
    for (int i = 0; i < UserVolume.MAX_ATTEMPTS; i++) {
      Optional<Attributes> stored = tryPutDirectory(metadata);
      if (stored.isPresent()) {
        bucket.setTags(stored.get(), tags);
        return new StoredObject(key.text(), stored.get(), metadata);
      }
      bucket.requireExisting();
    }
    throw UserVolume.contended();
  }

  private Optional<Attributes> tryPutDirectory(ObjectMetadata metadata) {
    // Of two requests with If-None-Match, only one can create the attribute.
    XattrMode mode = conditions.concernEtag() ? XattrMode.CREATE : XattrMode.SET;
    Optional<Attributes> stored =
        bucket
            .makeDirectories(key)
            .filter(
                directory ->
                    volume()
                        .unless(
                            () ->
                                volume()
                                    .fs()
                                    .setXattr(
                                        directory.inode(),
                                        Xattrs.OBJECT,
                                        metadata.encode(directory),
                                        mode),
                            Errno.EEXIST,
                            Errno.ENOENT,
                            Errno.ESTALE)
                        .isPresent());
    if (stored.isEmpty() && conditions.concernEtag()) {
      checkConditions();
    }
    return stored;
  }

  /** Deletes an object if it exists, and the implicit directories that become empty. */
  public static void delete(Bucket bucket, ObjectKey key) {
    UserVolume volume = bucket.volume();
    Bucket.Ancestors ancestors = bucket.resolve(key.directories());
    long directory = ancestors.deepest().inode();
    if (ancestors.isComplete() && key.isDirectory()) {
      deleteDirectory(volume, key, ancestors);
    } else if (ancestors.isComplete()) {
      Name name = key.file().orElseThrow();
      if (volume.lookup(directory, name).filter(Attributes::isRegular).isPresent()) {
        volume.unless(
            () -> volume.fs().unlink(directory, name), Errno.ENOENT, Errno.ESTALE, Errno.EISDIR);
      }
    }
    bucket.prune(key, ancestors);
  }

  /** A directory with other keys below it only ceases to be an object. */
  private static void deleteDirectory(
      UserVolume volume, ObjectKey key, Bucket.Ancestors ancestors) {
    Attributes directory = ancestors.deepest();
    long parent = ancestors.found().get(ancestors.found().size() - 2).inode();
    if (!volume.removeIfEmpty(parent, key.directories().getLast())
        && DirectoryKind.of(volume, directory) == DirectoryKind.OBJECT) {
      DirectoryKind.markImplicit(volume, directory);
      volume.unless(
          () -> volume.fs().removeXattr(directory.inode(), Xattrs.OBJECT),
          Errno.ENODATA,
          Errno.ENOENT,
          Errno.ESTALE);
    }
  }
}
