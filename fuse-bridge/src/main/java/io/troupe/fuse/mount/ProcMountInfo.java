package io.troupe.fuse.mount;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The mount table from {@code /proc/self/mountinfo}; see proc_pid_mountinfo(5). Reading it accesses
 * no mounted file system, so dead mounts do not affect it.
 */
public record ProcMountInfo(List<Entry> entries) {
  static final int MINOR_BITS = 20;

  /**
   * One mount.
   *
   * @param device the device number in the kernel's encoding, which names the FUSE connection in
   *     sysfs
   * @param root the directory of the file system that the mount shows
   */
  public record Entry(int device, String root, String directory, String type, String source) {
    /** Whether the outer mount already shows the same directory in this place. */
    private boolean repeats(Entry outer) {
      String prefix = withSlash(outer.directory);
      return device == outer.device
          && !directory.equals(outer.directory)
          && directory.startsWith(prefix)
          && root.equals(withSlash(outer.root) + directory.substring(prefix.length()));
    }

    private static String withSlash(String path) {
      return path.endsWith("/") ? path : path + "/";
    }
  }

  public static ProcMountInfo read() throws IOException {
    return parse(Files.readAllLines(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1));
  }

  static ProcMountInfo parse(List<String> lines) {
    List<Entry> entries = new ArrayList<>();
    for (String line : lines) {
      String[] fields = line.split(" ", -1);
      int dash = 6;
      while (dash < fields.length && !fields[dash].equals("-")) {
        dash++;
      }
      if (dash + 2 < fields.length) {
        String[] device = fields[2].split(":", -1);
        entries.add(
            new Entry(
                (Integer.parseInt(device[0]) << MINOR_BITS) | Integer.parseInt(device[1]),
                unescape(fields[3]),
                unescape(fields[4]),
                fields[dash + 1],
                unescape(fields[dash + 2])));
      }
    }
    return new ProcMountInfo(List.copyOf(entries));
  }

  /**
   * Omits directories that are bound onto themselves, as systemd does with the StateDirectory of a
   * sandboxed unit.
   */
  public Set<String> mountPointsWithoutSelfBinds() {
    return entries.stream()
        .filter(e -> entries.stream().noneMatch(e::repeats))
        .map(Entry::directory)
        .collect(Collectors.toSet());
  }

  /** Returns the topmost mount on the directory. */
  public Optional<Entry> at(Path directory) {
    return entries.stream()
        .filter(e -> e.directory().equals(directory.toString()))
        .reduce((earlier, later) -> later);
  }

  /** Decodes a UTF-8 field in which space, tab, newline and backslash are octal escapes. */
  private static String unescape(String field) {
    byte[] bytes = new byte[field.length()];
    int n = 0;
    int i = 0;
    while (i < field.length()) {
      char c = field.charAt(i);
      if (c == '\\' && i + 3 < field.length()) {
        bytes[n++] = (byte) Integer.parseInt(field.substring(i + 1, i + 4), 8);
        i += 4;
      } else {
        bytes[n++] = (byte) c;
        i++;
      }
    }
    return new String(bytes, 0, n, StandardCharsets.UTF_8);
  }
}
