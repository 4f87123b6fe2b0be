package io.troupe.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.Name;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.UriEncoding;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A key that can be a path.
 *
 * @param directories the names before the last slash
 * @param file the name after it; empty for a key that ends in a slash, which stands for a directory
 */
public record ObjectKey(String text, List<Name> directories, Optional<Name> file) {
  static final int MAX_BYTES = 1_024;

  /** Parses the key of a new object, and throws if no file can have it. */
  public static ObjectKey forWriting(String text) {
    if (text.getBytes(UTF_8).length > MAX_BYTES
        || Arrays.stream(text.split("/", -1))
            .anyMatch(name -> Name.of(name).length() > Name.MAX_BYTES)) {
      throw S3Error.KEY_TOO_LONG.because(
          "a key has at most 1024 bytes, and at most 255 between two slashes");
    }
    return parse(text)
        .orElseThrow(
            () ->
                S3Error.INVALID_ARGUMENT.because(
                    "a key is a file's path: it has no NUL, and no part that is empty, . or .., or starts with "
                        + UploadDirectory.PREFIX));
  }

  /** Returns empty if no object can have this key. */
  public static Optional<ObjectKey> parse(String text) {
    List<Name> names = Arrays.stream(text.split("/", -1)).map(Name::of).toList();
    List<Name> directories = names.subList(0, names.size() - 1);
    Optional<Name> file = Optional.of(names.getLast()).filter(_ -> !text.endsWith("/"));
    return text.getBytes(UTF_8).length <= MAX_BYTES
            && Stream.concat(directories.stream(), file.stream()).allMatch(ObjectKey::isValidPart)
        ? Optional.of(new ObjectKey(text, directories, file))
        : Optional.empty();
  }

  static boolean isValidPart(Name name) {
    return name.isValidEntry()
        && UriEncoding.strictUtf8(name.bytes())
            .filter(text -> !text.startsWith(UploadDirectory.PREFIX))
            .isPresent();
  }

  public boolean isDirectory() {
    return file.isEmpty();
  }
}
