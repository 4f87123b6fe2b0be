package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.Timestamps;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One user's multipart uploads to a bucket: the hidden directory {@code .troupe-uploads-UID}, with
 * a subdirectory for each upload. It exists only while it has uploads.
 */
public record UploadDirectory(Bucket bucket) {
  static final String PREFIX = ".troupe-uploads";

  private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "-[0-9]+");

  /** The time in milliseconds, and 128 random bits. */
  private static final Pattern ID = Pattern.compile("[0-9a-f]{48}");

  private static final int PRIVATE_MODE = 0700;

  /** Whether a name is that of any user's directory. */
  public static boolean matches(Name name) {
    return NAME.matcher(name.toString()).matches();
  }

  private UserVolume volume() {
    return bucket.volume();
  }

  Name name() {
    return Name.of(PREFIX + "-" + Integer.toUnsignedString(volume().key().uid()));
  }

  /** Another user could replace the parts in a directory that it has planted. */
  private Optional<Long> inode() {
    Optional<Attributes> found = volume().lookup(bucket.inode(), name());
    if (found.filter(a -> !a.isDirectory() || a.uid() != volume().key().uid()).isPresent()) {
      throw S3Error.ACCESS_DENIED.because(
          name() + " in the bucket is not this user's directory; remove it through a mount");
    }
    return found.map(Attributes::inode);
  }

  private Optional<Attributes> makeDirectory(long parent, Name name) {
    return volume()
        .makeDirectory(
            parent, name, PRIVATE_MODE, new Caller(volume().key().uid(), volume().key().gid()));
  }

  public MultipartUpload create(UploadManifest manifest) {
    ObjectKey key = ObjectKey.forWriting(manifest.key());
    if (key.isDirectory()) {
      throw S3Error.INVALID_ARGUMENT.because(
          "a key that ends in a slash is a directory, and can have no parts");
    }
    String id =
        HexFormat.of().toHexDigits(volume().fs().clock().millis())
            + UUID.randomUUID().toString().replace("-", "");
    try (OpenFile data = ObjectWriter.stage(bucket, key)) {
      for (int i = 0; i < UserVolume.MAX_ATTEMPTS; i++) {
        Optional<Attributes> made =
            inode()
                .or(() -> makeDirectory(bucket.inode(), name()).map(Attributes::inode))
                .flatMap(parent -> makeDirectory(parent, Name.of(id)));
        if (made.isPresent()) {
          MultipartUpload upload = new MultipartUpload(this, id, made.get().inode(), manifest);
          upload.initialize(data);
          return upload;
        }
        bucket.requireExisting();
      }
    }
    throw UserVolume.contended();
  }

  public Optional<MultipartUpload> find(String id, String key) {
    return Optional.of(id)
        .filter(ID.asMatchPredicate())
        .flatMap(_ -> inode())
        .flatMap(parent -> volume().lookup(parent, Name.of(id)))
        .filter(Attributes::isDirectory)
        .flatMap(directory -> read(id, directory.inode()))
        .filter(upload -> upload.manifest().key().equals(key));
  }

  public MultipartUpload get(String id, String key) {
    return find(id, key).orElseThrow(MultipartUpload::missing);
  }

  private Optional<MultipartUpload> read(String id, long directory) {
    return volume()
        .unless(
            () -> volume().fs().getXattr(directory, Xattrs.UPLOAD),
            Errno.ENODATA,
            Errno.ENOENT,
            Errno.ESTALE)
        .flatMap(UploadManifest::decode)
        .map(manifest -> new MultipartUpload(this, id, directory, manifest));
  }

  private Stream<DirectoryEntry> entries() {
    return inode().stream()
        .flatMap(volume()::entries)
        .filter(
            entry ->
                entry.attributes().isDirectory() && ID.matcher(entry.name().toString()).matches());
  }

  /** Returns the uploads in any order. */
  public Stream<MultipartUpload> list() {
    return entries()
        .flatMap(entry -> read(entry.name().toString(), entry.attributes().inode()).stream());
  }

  /** Aborts the uploads that have got no part since a time, and returns their number. */
  public int abortIdleSince(Instant time) {
    List<DirectoryEntry> idle =
        entries().filter(e -> Timestamps.of(e.attributes().mtime()).isBefore(time)).toList();
    idle.forEach(entry -> remove(entry.name().toString(), entry.attributes().inode()));
    if (idle.isEmpty() && inode().isPresent()) {
      volume().removeIfEmpty(bucket.inode(), name());
    }
    return idle.size();
  }

  /** Removes an upload. If a part is stored meanwhile, the expiry removes the rest. */
  void remove(String id, long directory) {
    volume()
        .unless(
            () -> volume().fs().removeXattr(directory, Xattrs.UPLOAD),
            Errno.ENODATA,
            Errno.ENOENT,
            Errno.ESTALE);
    List<Name> files =
        volume()
            .entries(directory)
            .map(DirectoryEntry::name)
            .filter(MultipartUpload::isOwnFile)
            .toList();
    volume()
        .attemptAll(files, file -> volume().fs().unlink(directory, file))
        .forEach(result -> UserVolume.valueUnless(result, Errno.ENOENT, Errno.ESTALE));
    if (inode().filter(parent -> volume().removeIfEmpty(parent, Name.of(id))).isPresent()) {
      volume().removeIfEmpty(bucket.inode(), name());
    }
  }
}
