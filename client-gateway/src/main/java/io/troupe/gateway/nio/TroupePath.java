package io.troupe.gateway.nio;

import io.troupe.actors.fs.Name;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An absolute or relative path in a volume, with the rules of the JDK's Unix paths. The empty path
 * has a single, empty name.
 */
final class TroupePath implements Path {
  private static final Name EMPTY = Name.of("");
  private static final Name DOT = Name.of(".");
  private static final Name DOT_DOT = Name.of("..");

  private final TroupeFileSystem fs;
  private final boolean absolute;
  private final List<Name> names;

  /** The string form, computed lazily. */
  private @Nullable String text;

  private TroupePath(TroupeFileSystem fs, boolean absolute, List<Name> names) {
    this.fs = fs;
    this.absolute = absolute;
    this.names = names.isEmpty() && !absolute ? List.of(EMPTY) : names;
  }

  static TroupePath root(TroupeFileSystem fs) {
    return new TroupePath(fs, true, List.of());
  }

  static TroupePath absolute(TroupeFileSystem fs, List<Name> names) {
    return new TroupePath(fs, true, List.copyOf(names));
  }

  /** Splits the bytes at slashes. Consecutive slashes count as one. */
  static TroupePath of(TroupeFileSystem fs, byte[] bytes) {
    List<Name> names = new ArrayList<>();
    int begin = 0;
    for (int i = 0; i <= bytes.length; i++) {
      if (i == bytes.length || bytes[i] == '/') {
        if (i > begin) {
          names.add(Name.of(Arrays.copyOfRange(bytes, begin, i)));
        }
        begin = i + 1;
      } else if (bytes[i] == 0) {
        throw new InvalidPathException(
            PathStringCodec.decode(bytes), "a name cannot have the character NUL", i);
      }
    }
    return new TroupePath(
        fs, bytes.length > 0 && bytes[0] == '/', Collections.unmodifiableList(names));
  }

  /**
   * Casts a path to this class.
   *
   * @throws ProviderMismatchException if it belongs to another provider
   */
  static TroupePath of(Path path) {
    if (path instanceof TroupePath p) {
      return p;
    }
    throw new ProviderMismatchException(
        "expected a troupe path, not a "
            + path.getFileSystem().provider().getScheme()
            + " path: "
            + path);
  }

  List<Name> names() {
    return names;
  }

  boolean isEmpty() {
    return names.size() == 1 && names.getFirst().length() == 0;
  }

  TroupePath child(Name name) {
    List<Name> longer = new ArrayList<>(names.size() + 1);
    if (!isEmpty()) {
      longer.addAll(names);
    }
    longer.add(name);
    return new TroupePath(fs, absolute, Collections.unmodifiableList(longer));
  }

  byte[] bytes() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (absolute) {
      out.write('/');
    }
    for (int i = 0; i < names.size(); i++) {
      if (i > 0) {
        out.write('/');
      }
      out.writeBytes(names.get(i).bytes());
    }
    return out.toByteArray();
  }

  @Override
  public FileSystem getFileSystem() {
    return fs;
  }

  TroupeFileSystem fileSystem() {
    return fs;
  }

  @Override
  public boolean isAbsolute() {
    return absolute;
  }

  @Override
  public @Nullable Path getRoot() {
    return absolute ? root(fs) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return names.isEmpty() ? null : new TroupePath(fs, false, List.of(names.getLast()));
  }

  @Override
  public @Nullable Path getParent() {
    if (names.isEmpty() || (names.size() == 1 && !absolute)) {
      return null;
    }
    return new TroupePath(fs, absolute, names.subList(0, names.size() - 1));
  }

  @Override
  public int getNameCount() {
    return names.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int begin, int end) {
    if (begin < 0 || end > names.size() || begin >= end) {
      throw new IllegalArgumentException(
          "invalid subpath range %d to %d for a path with %d elements"
              .formatted(begin, end, names.size()));
    }
    return new TroupePath(fs, false, names.subList(begin, end));
  }

  @Override
  public boolean startsWith(Path other) {
    return other instanceof TroupePath p
        && p.fs == fs
        && p.absolute == absolute
        && p.names.size() <= names.size()
        && names.subList(0, p.names.size()).equals(p.names);
  }

  @Override
  public boolean endsWith(Path other) {
    if (!(other instanceof TroupePath p) || p.fs != fs || p.names.size() > names.size()) {
      return false;
    }
    int before = names.size() - p.names.size();
    return p.absolute
        ? absolute && before == 0 && names.equals(p.names)
        : !p.names.isEmpty() && names.subList(before, names.size()).equals(p.names);
  }

  private boolean hasDots() {
    return names.stream().anyMatch(Name::isDots);
  }

  @Override
  public Path normalize() {
    return hasDots() ? normalized() : this;
  }

  private TroupePath normalized() {
    List<Name> left = new ArrayList<>(names.size());
    for (Name name : names) {
      if (name.equals(DOT_DOT) && !left.isEmpty() && !left.getLast().equals(DOT_DOT)) {
        left.removeLast();
      } else if (!name.equals(DOT) && !(name.equals(DOT_DOT) && absolute)) {
        left.add(name);
      }
    }
    return new TroupePath(fs, absolute, Collections.unmodifiableList(left));
  }

  @Override
  public Path resolve(Path other) {
    TroupePath p = of(other);
    if (p.absolute || isEmpty()) {
      return p;
    }
    if (p.isEmpty()) {
      return this;
    }
    List<Name> longer = new ArrayList<>(names.size() + p.names.size());
    longer.addAll(names);
    longer.addAll(p.names);
    return new TroupePath(fs, absolute, Collections.unmodifiableList(longer));
  }

  @Override
  public Path relativize(Path other) {
    TroupePath to = of(other);
    if (to.absolute != absolute) {
      throw new IllegalArgumentException(
          "cannot relativize an absolute and a relative path: " + this + ", " + to);
    }
    if (isEmpty()) {
      return to;
    }
    boolean dots = hasDots() || to.hasDots();
    TroupePath from = dots ? normalized() : this;
    to = dots ? to.normalized() : to;
    List<Name> begin = from.isEmpty() ? List.of() : from.names;
    List<Name> end = to.isEmpty() ? List.of() : to.names;
    int common = 0;
    while (common < begin.size()
        && common < end.size()
        && begin.get(common).equals(end.get(common))) {
      common++;
    }
    List<Name> up = begin.subList(common, begin.size());
    if (up.contains(DOT_DOT)) {
      throw new IllegalArgumentException(
          "cannot compute a relative path from " + this + " to " + other);
    }
    List<Name> relative = new ArrayList<>(Collections.nCopies(up.size(), DOT_DOT));
    relative.addAll(end.subList(common, end.size()));
    return new TroupePath(fs, false, Collections.unmodifiableList(relative));
  }

  @Override
  public URI toUri() {
    return fs.uri(toAbsolute());
  }

  TroupePath toAbsolute() {
    return absolute ? this : new TroupePath(fs, true, isEmpty() ? List.of() : names);
  }

  @Override
  public Path toAbsolutePath() {
    return toAbsolute();
  }

  @Override
  public Path toRealPath(LinkOption... options) throws IOException {
    boolean follow = NioOpenMode.follows(options);
    if (!follow && !hasDots()) {
      fs.operations().attributes(this, false);
      return toAbsolute();
    }
    return fs.operations().realPath(this, follow);
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
    throw new UnsupportedOperationException(
        "WatchService is not supported; use TroupeVolume.watch instead");
  }

  /** Compares bytewise, like the JDK's Unix paths. */
  @Override
  public int compareTo(Path other) {
    return Arrays.compareUnsigned(bytes(), ((TroupePath) other).bytes());
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof TroupePath p
        && p.fs == fs
        && p.absolute == absolute
        && p.names.equals(names);
  }

  @Override
  public int hashCode() {
    return names.hashCode() * 31 + Boolean.hashCode(absolute);
  }

  @Override
  public String toString() {
    String t = text;
    if (t == null) {
      t = PathStringCodec.decode(bytes());
      text = t;
    }
    return t;
  }
}
