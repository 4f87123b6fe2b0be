package io.troupe.fuse.ops;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;

/**
 * What the mount table does not show of a mount. Every inode has it as an extended attribute of
 * space-separated words, which is not listed. Earlier releases did not reserve its name, so a
 * stored attribute of that name takes precedence.
 *
 * @param isStrict whether the mount sees every completed change of other strict mounts
 * @param isRestricted whether its access key has restrictions
 */
public record MountProperties(boolean isStrict, boolean isRestricted) {
  /** The extended attribute, without {@code user.}. */
  static final String ATTRIBUTE = "troupe.mount";

  private static final int MAX_BYTES = 1024;

  /**
   * Queries a mount.
   *
   * @throws IOException if the directory is unreadable, or an older release serves it
   */
  public static MountProperties of(Path directory) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(MAX_BYTES);
    Files.getFileAttributeView(directory, UserDefinedFileAttributeView.class).read(ATTRIBUTE, text);
    List<String> words = List.of(UTF_8.decode(text.flip()).toString().split(" ", -1));
    return new MountProperties(words.contains("strict=true"), words.contains("restricted=true"));
  }

  byte[] encode() {
    return ("strict=" + isStrict + " restricted=" + isRestricted).getBytes(UTF_8);
  }
}
