package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.s3.protocol.S3Error;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The buckets of an access key. */
public record Buckets(UserVolume volume) {
  private static final Pattern NEW_NAME =
      Pattern.compile("(?![0-9.]+$)(?!.*\\.\\.)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

  /** Directories from a mount are buckets under all names that clients accept. */
  private static final Pattern USABLE_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,254}");

  private static final int PAGE_ENTRIES = 1_000;

  private long root() {
    return volume.fs().root();
  }

  public Optional<Bucket> find(String name) {
    return USABLE_NAME.matcher(name).matches()
        ? volume
            .lookupOnPath(root(), Name.of(name))
            .filter(UserVolume::isPlainDirectory)
            .map(a -> new Bucket(volume, name, a))
        : Optional.empty();
  }

  public Bucket get(String name) {
    return find(name).orElseThrow(Bucket::missing);
  }

  /** Returns the buckets with a prefix, in order, after a name. */
  public List<Bucket> list(String prefix, String after, int max) {
    List<Bucket> found = new ArrayList<>();
    Name from = Collections.max(List.of(Name.of(prefix), Name.of(after + '\0')));
    while (true) {
      DirectoryPage page = volume.pageByName(root(), from, PAGE_ENTRIES);
      for (DirectoryEntry entry : page.entries()) {
        String name = entry.name().toString();
        if (!name.startsWith(prefix) || found.size() == max) {
          return found;
        }
        if (entry.attributes().isDirectory() && USABLE_NAME.matcher(name).matches()) {
          found.add(new Bucket(volume, name, entry.attributes()));
        }
        from = Name.of(Arrays.copyOf(entry.name().bytes(), entry.name().length() + 1));
      }
      if (page.last()) {
        return found;
      }
    }
  }

  /** Succeeds also if the user owns the bucket already, as S3 does in us-east-1. */
  public void create(String name) {
    Optional<Bucket> existing = find(name);
    if (existing.isEmpty() && !NEW_NAME.matcher(name).matches()) {
      throw S3Error.INVALID_BUCKET_NAME.because(
          "a bucket's name has 3 to 63 lower-case letters, digits, dots and dashes, and is no IP address");
    }
    Optional<Attributes> made =
        existing.isPresent()
            ? Optional.empty()
            : volume.unless(
                () ->
                    volume
                        .fs()
                        .makeDirectory(
                            root(), Name.of(name), UserVolume.DIRECTORY_MODE, volume.caller()),
                Errno.EEXIST);
    if (made.isEmpty()
        && existing
            .or(() -> find(name))
            .filter(b -> b.attributes().uid() == volume.key().uid())
            .isEmpty()) {
      throw S3Error.BUCKET_ALREADY_EXISTS.because("a file or another user's bucket has this name");
    }
  }

  /** Removes a bucket without objects, and aborts the user's uploads in it. */
  public void remove(Bucket bucket) {
    if (volume.removeIfEmpty(root(), Name.of(bucket.name()))) {
      return;
    }
    UploadDirectory uploads = new UploadDirectory(bucket);
    if (volume
        .entries(bucket.inode())
        .allMatch(
            e ->
                e.name().equals(uploads.name())
                    || bucket.removeEmptyTree(bucket.inode(), e.name(), e.attributes()))) {
      uploads.abortIdleSince(Instant.MAX);
    }
    if (!volume.removeIfEmpty(root(), Name.of(bucket.name()))) {
      bucket.requireExisting();
      throw S3Error.BUCKET_NOT_EMPTY.because(
          "the bucket has objects, another user's uploads, or files such as symbolic links that only a mount shows");
    }
  }
}
