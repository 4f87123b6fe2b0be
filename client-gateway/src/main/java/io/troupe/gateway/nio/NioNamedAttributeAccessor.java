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
final class NioNamedAttributeAccessor {
  private static final Map<String, Function<TroupeFileAttributes, Object>> BASIC =
      Map.of(
          "size", TroupeFileAttributes::size,
          "lastModifiedTime", TroupeFileAttributes::lastModifiedTime,
          "lastAccessTime", TroupeFileAttributes::lastAccessTime,
          "creationTime", TroupeFileAttributes::creationTime,
          "fileKey", TroupeFileAttributes::fileKey,
          "isRegularFile", TroupeFileAttributes::isRegularFile,
          "isDirectory", TroupeFileAttributes::isDirectory,
          "isSymbolicLink", TroupeFileAttributes::isSymbolicLink,
          "isOther", TroupeFileAttributes::isOther);

  private static final Map<String, Function<TroupeFileAttributes, Object>> OWNER =
      Map.of("owner", TroupeFileAttributes::owner);

  private static final Map<String, Function<TroupeFileAttributes, Object>> POSIX =
      merge(
          BASIC,
          Map.of(
              "permissions", TroupeFileAttributes::permissions,
              "owner", TroupeFileAttributes::owner,
              "group", TroupeFileAttributes::group));

  private static final Map<String, Function<TroupeFileAttributes, Object>> UNIX =
      merge(
          POSIX,
          Map.of(
              "mode", s -> s.attributes().mode(),
              "ino", s -> s.attributes().inode(),
              "dev", s -> Integer.toUnsignedLong(s.volume().hashCode()),
              "rdev", s -> Integer.toUnsignedLong(s.attributes().rdev()),
              "nlink", s -> s.attributes().nlink(),
              "uid", s -> s.attributes().uid(),
              "gid", s -> s.attributes().gid(),
              "ctime", TroupeFileAttributes::changeTime));

  static final Set<String> VIEWS = Set.of("basic", "owner", "posix", "unix", "user");

  private NioNamedAttributeAccessor() {}

  private static Map<String, Function<TroupeFileAttributes, Object>> merge(
      Map<String, Function<TroupeFileAttributes, Object>> some,
      Map<String, Function<TroupeFileAttributes, Object>> more) {
    Map<String, Function<TroupeFileAttributes, Object>> all = new HashMap<>(some);
    all.putAll(more);
    return Map.copyOf(all);
  }

  /** A view name, and the attribute names after the colon. */
  private record AttributeSpec(String view, String names) {
    static AttributeSpec of(String attributes) {
      int colon = attributes.indexOf(':');
      String view = colon < 0 ? "basic" : attributes.substring(0, colon);
      if (!VIEWS.contains(view)) {
        throw new UnsupportedOperationException(
            "unsupported file attribute view " + view + "; use one of " + VIEWS);
      }
      return new AttributeSpec(view, attributes.substring(colon + 1));
    }
  }

  private static Map<String, Function<TroupeFileAttributes, Object>> known(String view) {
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
    AttributeSpec parsed = AttributeSpec.of(attributes);
    List<String> names = List.of(parsed.names().split(",", -1));
    if (parsed.names().isEmpty()) {
      throw new IllegalArgumentException("the list of file attribute names is empty");
    }
    if (parsed.view().equals("user")) {
      return xattrs(new UserXattrView(path, follow), names);
    }
    Map<String, Function<TroupeFileAttributes, Object>> known = known(parsed.view());
    for (String name : names) {
      if (!name.equals("*") && !known.containsKey(name)) {
        throw unknown(name, parsed.view());
      }
    }
    TroupeFileAttributes stat = path.fileSystem().stat(path, follow);
    Map<String, Object> values = new LinkedHashMap<>();
    known.forEach(
        (name, value) -> {
          if (names.contains("*") || names.contains(name)) {
            values.put(name, value.apply(stat));
          }
        });
    return values;
  }

  private static Map<String, Object> xattrs(UserXattrView view, List<String> names)
      throws IOException {
    Map<String, Object> values = new LinkedHashMap<>();
    for (String name : names.contains("*") ? view.list() : names) {
      values.put(name, view.value(name));
    }
    return values;
  }

  @SuppressWarnings("unchecked") // the set's elements are checked on use
  static void set(TroupePath path, String attribute, Object value, boolean follow)
      throws IOException {
    AttributeSpec parsed = AttributeSpec.of(attribute);
    if (parsed.view().equals("user")) {
      ByteBuffer bytes = value instanceof byte[] b ? ByteBuffer.wrap(b) : (ByteBuffer) value;
      new UserXattrView(path, follow).write(parsed.names(), bytes);
      return;
    }
    if (!known(parsed.view()).containsKey(parsed.names())) {
      throw unknown(parsed.names(), parsed.view());
    }
    TroupeFileAttributeView view = new TroupeFileAttributeView(parsed.view(), path, follow);
    switch (parsed.names()) {
      case "lastModifiedTime" -> view.setTimes((FileTime) value, null, null);
      case "lastAccessTime" -> view.setTimes(null, (FileTime) value, null);
      case "creationTime" -> view.setTimes(null, null, (FileTime) value);
      case "permissions" -> view.setPermissions((Set<PosixFilePermission>) value);
      case "owner" -> view.setOwner((UserPrincipal) value);
      case "group" -> view.setGroup((GroupPrincipal) value);
      case "mode" -> view.setMode((Integer) value);
      case "uid" -> view.setOwner(new NumericPrincipalLookup.User((Integer) value));
      case "gid" -> view.setGroup(new NumericPrincipalLookup.Group((Integer) value));
      default ->
          throw new IllegalArgumentException("'" + parsed.names() + "' can be read, but not set");
    }
  }
}
