package io.troupe.gateway.nio;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Reads and sets attributes by names such as {@code posix:permissions}, as in {@code
 * Files.getAttribute}.
 */
final class NamedAttributes {
  private static final Map<String, Function<FileStat, Object>> BASIC =
      Map.of(
          "size", FileStat::size,
          "lastModifiedTime", FileStat::lastModifiedTime,
          "lastAccessTime", FileStat::lastAccessTime,
          "creationTime", FileStat::creationTime,
          "fileKey", FileStat::fileKey,
          "isRegularFile", FileStat::isRegularFile,
          "isDirectory", FileStat::isDirectory,
          "isSymbolicLink", FileStat::isSymbolicLink,
          "isOther", FileStat::isOther);

  private static final Map<String, Function<FileStat, Object>> OWNER =
      Map.of("owner", FileStat::owner);

  private static final Map<String, Function<FileStat, Object>> POSIX =
      and(
          BASIC,
          Map.of(
              "permissions", FileStat::permissions,
              "owner", FileStat::owner,
              "group", FileStat::group));

  private static final Map<String, Function<FileStat, Object>> UNIX =
      and(
          POSIX,
          Map.of(
              "mode", s -> s.attributes().mode(),
              "ino", s -> s.attributes().inode(),
              "dev", s -> Integer.toUnsignedLong(s.volume().hashCode()),
              "rdev", s -> Integer.toUnsignedLong(s.attributes().rdev()),
              "nlink", s -> s.attributes().nlink(),
              "uid", s -> s.attributes().uid(),
              "gid", s -> s.attributes().gid(),
              "ctime", FileStat::changeTime));

  static final Set<String> VIEWS = Set.of("basic", "owner", "posix", "unix", "user");

  private NamedAttributes() {}

  private static Map<String, Function<FileStat, Object>> and(
      Map<String, Function<FileStat, Object>> some, Map<String, Function<FileStat, Object>> more) {
    Map<String, Function<FileStat, Object>> all = new HashMap<>(some);
    all.putAll(more);
    return Map.copyOf(all);
  }

  /** A view name, and the attribute names after the colon. */
  private record Parsed(String view, String names) {
    static Parsed of(String attributes) {
      int colon = attributes.indexOf(':');
      String view = colon < 0 ? "basic" : attributes.substring(0, colon);
      if (!VIEWS.contains(view)) {
        throw new UnsupportedOperationException("no view " + view + "; there are " + VIEWS);
      }
      return new Parsed(view, attributes.substring(colon + 1));
    }
  }

  private static Map<String, Function<FileStat, Object>> known(String view) {
    return switch (view) {
      case "basic" -> BASIC;
      case "owner" -> OWNER;
      case "posix" -> POSIX;
      default -> UNIX;
    };
  }

  private static IllegalArgumentException unknown(String name, String view) {
    return new IllegalArgumentException("view " + view + " has no attribute '" + name + "'");
  }

  static Map<String, Object> read(TroupePath path, String attributes, boolean follow)
      throws IOException {
    Parsed asked = Parsed.of(attributes);
    List<String> names = List.of(asked.names().split(",", -1));
    if (asked.names().isEmpty()) {
      throw new IllegalArgumentException("no attributes are named");
    }
    if (asked.view().equals("user")) {
      return xattrs(new XattrView(path, follow), names);
    }
    Map<String, Function<FileStat, Object>> known = known(asked.view());
    for (String name : names) {
      if (!name.equals("*") && !known.containsKey(name)) {
        throw unknown(name, asked.view());
      }
    }
    FileStat stat = path.fileSystem().stat(path, follow);
    Map<String, Object> values = new LinkedHashMap<>();
    known.forEach(
        (name, value) -> {
          if (names.contains("*") || names.contains(name)) {
            values.put(name, value.apply(stat));
          }
        });
    return values;
  }

  private static Map<String, Object> xattrs(XattrView view, List<String> names) throws IOException {
    Map<String, Object> values = new LinkedHashMap<>();
    for (String name : names.contains("*") ? view.list() : names) {
      values.put(name, view.value(name));
    }
    return values;
  }

  @SuppressWarnings("unchecked") // the set's elements are checked on use
  static void set(TroupePath path, String attribute, Object value, boolean follow)
      throws IOException {
    Parsed asked = Parsed.of(attribute);
    if (asked.view().equals("user")) {
      ByteBuffer bytes = value instanceof byte[] b ? ByteBuffer.wrap(b) : (ByteBuffer) value;
      new XattrView(path, follow).write(asked.names(), bytes);
      return;
    }
    if (!known(asked.view()).containsKey(asked.names())) {
      throw unknown(asked.names(), asked.view());
    }
    FileView view = new FileView(asked.view(), path, follow);
    switch (asked.names()) {
      case "lastModifiedTime" -> view.setTimes((FileTime) value, null, null);
      case "lastAccessTime" -> view.setTimes(null, (FileTime) value, null);
      case "creationTime" -> view.setTimes(null, null, (FileTime) value);
      case "permissions" -> view.setPermissions((Set<PosixFilePermission>) value);
      case "owner" -> view.setOwner((UserPrincipal) value);
      case "group" -> view.setGroup((GroupPrincipal) value);
      case "mode" -> view.setMode((Integer) value);
      case "uid" -> view.setOwner(new Principals.User((Integer) value));
      case "gid" -> view.setGroup(new Principals.Group((Integer) value));
      default ->
          throw new IllegalArgumentException("'" + asked.names() + "' can be read, but not set");
    }
  }
}
