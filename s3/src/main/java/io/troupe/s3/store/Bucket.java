package io.troupe.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.s3.protocol.CorsRules;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.Tags;
import io.troupe.s3.protocol.XmlElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A directory in the root of an access key, and the directories that its keys pass. */
public record Bucket(UserVolume volume, String name, Attributes attributes) {
  long inode() {
    return attributes.inode();
  }

  /**
   * The existing directories on a path.
   *
   * @param found starts with the bucket
   * @param isBlocked whether the next name exists, and is no directory
   */
  record Ancestors(List<Attributes> found, boolean isComplete, boolean isBlocked) {
    Attributes deepest() {
      return found.getLast();
    }
  }

  Ancestors resolve(List<Name> directories) {
    List<Attributes> found = new ArrayList<>(List.of(attributes));
    for (Name directory : directories) {
      Optional<Attributes> next = volume.lookupOnPath(found.getLast().inode(), directory);
      if (next.filter(UserVolume::isPlainDirectory).isEmpty()) {
        return new Ancestors(found, false, next.isPresent());
      }
      found.add(next.get());
    }
    return new Ancestors(found, true, false);
  }

  /** Like {@link #resolve}, but throws if the directories cannot be created. */
  Ancestors resolveForWriting(ObjectKey key) {
    Ancestors ancestors = resolve(key.directories());
    if (ancestors.isBlocked()) {
      throw conflict();
    }
    return ancestors;
  }

  static S3Exception conflict() {
    return S3Error.INVALID_REQUEST.because(
        "the key conflicts with an existing name: a path cannot be a file and a directory, or pass a symbolic link");
  }

  /** Returns the key's directory, and creates what is missing; empty after a concurrent change. */
  Optional<Attributes> makeDirectories(ObjectKey key) {
    Ancestors ancestors = resolveForWriting(key);
    Optional<Attributes> deepest = Optional.of(ancestors.deepest());
    for (Name missing :
        key.directories().subList(ancestors.found().size() - 1, key.directories().size())) {
      deepest =
          deepest.flatMap(
              parent ->
                  volume.makeDirectory(
                      parent.inode(), missing, UserVolume.DIRECTORY_MODE, volume.caller()));
      deepest.ifPresent(made -> DirectoryKind.markImplicit(volume, made));
    }
    return deepest;
  }

  /** Removes the implicit directories of a key that are empty, and have no settings to lose. */
  void prune(ObjectKey key, Ancestors ancestors) {
    for (int depth = ancestors.found().size() - 1; depth > 0; depth--) {
      long directory = ancestors.found().get(depth).inode();
      long parent = ancestors.found().get(depth - 1).inode();
      if (!volume.isKnownEmpty(directory)
          || !removeIfImplicit(
              parent,
              key.directories().get(depth - 1),
              directory,
              seen -> DirectoryKind.hasOnlyInheritedSettings(volume, parent, seen))) {
        return;
      }
    }
  }

  /**
   * Returns whether the directory is gone. The MRC refuses the removal if the directory changes
   * after its kind was read.
   */
  private boolean removeIfImplicit(
      long parent, Name child, long directory, Predicate<Attributes> condition) {
    Optional<Attributes> seen = volume.attributes(directory);
    if (seen.isEmpty()) {
      return true;
    }
    if (DirectoryKind.of(volume, seen.get()) != DirectoryKind.IMPLICIT
        || !condition.test(seen.get())) {
      return false;
    }
    Result<Done> removed =
        volume.attempt(() -> volume.fs().removeDirectoryIfUnchanged(parent, child, seen.get()));
    return UserVolume.failedWith(removed, Errno.ENOENT, Errno.ESTALE)
        || UserVolume.valueUnless(
                removed, Errno.EEXIST, Errno.ENOTEMPTY, Errno.ENOTDIR, Errno.EACCES, Errno.EPERM)
            .isPresent();
  }

  /**
   * Removes a tree of implicit directories without files, such as a mount leaves when it removes
   * objects. Returns false at the first thing that must stay.
   */
  boolean removeEmptyTree(long parent, Name child, Attributes found) {
    return removeEmptyTree(parent, child, found, ObjectKey.MAX_BYTES / 2);
  }

  private boolean removeEmptyTree(long parent, Name child, Attributes found, int levels) {
    return levels > 0
        && UserVolume.isPlainDirectory(found)
        && DirectoryKind.of(volume, found) == DirectoryKind.IMPLICIT
        && volume
            .entries(found.inode())
            .allMatch(e -> removeEmptyTree(found.inode(), e.name(), e.attributes(), levels - 1))
        && removeIfImplicit(parent, child, found.inode(), _ -> true);
  }

  /** Throws if the bucket has been removed during this request. */
  void requireExisting() {
    if (volume.attributes(inode()).isEmpty()) {
      throw missing();
    }
  }

  static S3Exception missing() {
    return S3Error.NO_SUCH_BUCKET.because("the key's directory has no subdirectory with this name");
  }

  public Optional<CorsRules> cors() {
    return volume
        .xattr(inode(), Xattrs.CORS)
        .map(xml -> CorsRules.of(XmlElement.parse(xml, CorsRules.ROOT)));
  }

  public void setCors(CorsRules rules) {
    byte[] xml = rules.toXml().finish().getBytes(UTF_8);
    if (xml.length > Xattrs.MAX_VALUE_BYTES) {
      throw XmlElement.malformed("it is larger than 64 KiB");
    }
    volume.setXattr(inode(), Xattrs.CORS, xml);
  }

  public void removeCors() {
    volume.removeXattr(inode(), Xattrs.CORS);
  }

  /** Returns the tags of this bucket or one of its objects. */
  public Tags tags(Attributes of) {
    return volume
        .unless(
            () -> volume.fs().getXattr(of.inode(), Xattrs.TAGS),
            Errno.ENODATA,
            Errno.ENOENT,
            Errno.ESTALE)
        .map(bytes -> Tags.decode(new String(bytes, UTF_8)))
        .orElse(Tags.NONE);
  }

  public void setTags(Attributes of, Tags tags) {
    byte[] encoded = tags.encode().getBytes(UTF_8);
    if (encoded.length > Xattrs.MAX_VALUE_BYTES) {
      throw S3Error.INVALID_TAG.because(
          "the tags are larger than 64 KiB when they are URL-encoded");
    }
    if (encoded.length == 0) {
      volume.removeXattr(of.inode(), Xattrs.TAGS);
    } else {
      volume.setXattr(of.inode(), Xattrs.TAGS, encoded);
    }
  }
}
