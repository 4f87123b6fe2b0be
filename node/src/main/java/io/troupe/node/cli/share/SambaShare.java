package io.troupe.node.cli.share;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.node.cli.output.CommandFailedException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Samba share of a directory in a mount. It is one section of smb.conf(5), without global
 * settings, so it can be appended to any configuration.
 *
 * <p>That file has no quoting. The constructor therefore throws {@link CommandFailedException} for
 * a name or path that Samba would not read literally.
 *
 * @param path absolute, without symbolic links
 * @param isExclusive whether all access to the directory passes through this Samba server
 */
public record SambaShare(String name, Path path, boolean isExclusive) {
  /**
   * Samba ignores this setting. It marks the share as Troupe's even while the volume is not
   * mounted.
   */
  static final String EXCLUSIVE = "troupe:exclusive";

  /** In stacking order: fruit passes streams on to streams_xattr. */
  static final List<String> MODULES = List.of("shadow_copy2", "fruit", "streams_xattr");

  /** The names of scheduled and unnamed snapshots, for strptime(3). */
  static final String SNAPSHOT_FORMAT = "%Y-%m-%d_%H-%M-%S";

  /**
   * Samba expands %, joins lines at a backslash, and drops repeated and outer spaces, and a final
   * quotation mark. U+FFFD stands for bytes that are not UTF-8.
   */
  private static final Pattern NOT_LITERAL = Pattern.compile("[\\p{Cc}%\\\\\\uFFFD]|  |^ |[ \"]$");

  private static final String NOT_IN_NAMES = "[]/:|<>+=;,*?\"";
  private static final int MAX_NAME_LENGTH = 80;
  private static final Set<String> SPECIAL_SECTIONS =
      Set.of("global", "globals", "homes", "printers", "print$", "ipc$");

  public SambaShare {
    if (NOT_LITERAL.matcher(path.toString()).find()) {
      throw new CommandFailedException(
          "Samba cannot share '"
              + FileNameTextEncoding.escape(path.toString())
              + "', because its configuration cannot quote %, backslashes, control characters, repeated or final spaces, a final quotation mark, or names that are not UTF-8; rename the directory, or bind-mount it on a plain path");
    }
    if (!isValidName(name)) {
      throw new CommandFailedException(
          "'"
              + FileNameTextEncoding.escape(name)
              + "' cannot name a share; choose a --name of up to "
              + MAX_NAME_LENGTH
              + " letters, digits and single spaces, other than global, homes and printers");
    }
  }

  private static boolean isValidName(String name) {
    // Samba compares the names of sections without case and spaces.
    return !name.isEmpty()
        && name.length() <= MAX_NAME_LENGTH
        && !NOT_LITERAL.matcher(name).find()
        && name.chars().noneMatch(c -> NOT_IN_NAMES.indexOf(c) >= 0)
        && !SPECIAL_SECTIONS.contains(name.replace(" ", "").toLowerCase(Locale.ROOT));
  }

  /**
   * Returns the section. It starts with an empty line, in case the file that it is appended to
   * lacks its last line end.
   *
   * @param globalModules the VFS modules of [global], which the share's own list replaces
   */
  public String section(List<String> globalModules) {
    return """

        [%1$s]
            path = %2$s
            read only = no
            vfs objects = %3$s
            # Samba does not notice other mounts' changes, so clients may cache only an exclusive share.
            %4$s = %5$s
            oplocks = %5$s
            # Byte-range locks and flushes reach Troupe.
            locking = yes
            posix locking = yes
            strict locking = auto
            strict sync = yes
            # Windows attributes and macOS metadata are extended attributes.
            store dos attributes = yes
            fruit:metadata = stream
            fruit:resource = file
            fruit:veto_appledouble = no
            # Snapshots that are named by their time are Previous Versions.
            shadow:mountpoint = %2$s
            shadow:snapdir = .snapshots
            shadow:format = %6$s
        """
        .formatted(
            name,
            path,
            Stream.concat(
                    globalModules.stream().filter(module -> !MODULES.contains(module)),
                    MODULES.stream())
                .collect(Collectors.joining(" ")),
            EXCLUSIVE,
            isExclusive ? "yes" : "no",
            SNAPSHOT_FORMAT);
  }
}
