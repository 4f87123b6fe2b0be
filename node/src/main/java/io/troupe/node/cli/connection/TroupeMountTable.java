package io.troupe.node.cli.connection;

import io.troupe.fuse.mount.BlockDeviceMount;
import io.troupe.fuse.mount.MountPointValidator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The Troupe mounts of {@code /proc/self/mounts}, see proc_pid_mounts(5). */
public record TroupeMountTable(List<Mount> mounts) {
  /**
   * One mounted volume.
   *
   * @param source {@code troupe:VOLUME}, or {@code HOST[:PORT]/VOLUME} as passed to mount(8)
   */
  public record Mount(String source, Path directory) {
    public String volume() {
      String address = source.replaceFirst("/+$", "");
      return address.substring(Math.max(address.indexOf(':'), address.lastIndexOf('/')) + 1);
    }
  }

  public static TroupeMountTable read() throws IOException {
    return parse(lines());
  }

  /** Whether the kernel lists an option, such as {@code allow_other}, for a mount. */
  public static boolean hasOption(Mount mount, String option) throws IOException {
    return lines().stream()
        .filter(line -> parse(List.of(line)).mounts().contains(mount))
        .anyMatch(line -> List.of(line.split(" ", -1)[3].split(",", -1)).contains(option));
  }

  /** Whether a mount has the type fuseblk; see {@link BlockDeviceMount}. */
  public static boolean isOnBlockDevice(Mount mount) throws IOException {
    return lines().stream()
        .filter(line -> parse(List.of(line)).mounts().contains(mount))
        .anyMatch(line -> line.split(" ", -1)[2].equals(BlockDeviceMount.TYPE));
  }

  private static List<String> lines() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1);
  }

  static TroupeMountTable parse(List<String> lines) {
    List<Mount> found = new ArrayList<>();
    for (String line : lines) {
      String[] fields = line.split(" ", -1);
      if (fields.length > 3 && MountPointValidator.isTroupe(fields[2])) {
        found.add(new Mount(unescape(fields[0]), Path.of(unescape(fields[1]))));
      }
    }
    return new TroupeMountTable(List.copyOf(found));
  }

  public Optional<Mount> at(Path directory) {
    return mounts.stream().filter(m -> m.directory().equals(directory)).findFirst();
  }

  /** Returns the innermost mount that contains a path. */
  public Optional<Mount> containing(Path path) {
    return mounts.stream()
        .filter(m -> path.startsWith(m.directory()))
        .max(Comparator.comparingInt(m -> m.directory().getNameCount()));
  }

  /** Decodes a UTF-8 field in which space, tab, newline and backslash are octal escapes. */
  private static String unescape(String field) {
    byte[] out = new byte[field.length()];
    int n = 0;
    for (int i = 0; i < field.length(); i++) {
      char c = field.charAt(i);
      if (c == '\\' && i + 3 < field.length()) {
        out[n++] = (byte) Integer.parseInt(field.substring(i + 1, i + 4), 8);
        i += 3;
      } else {
        out[n++] = (byte) c;
      }
    }
    return new String(out, 0, n, StandardCharsets.UTF_8);
  }
}
