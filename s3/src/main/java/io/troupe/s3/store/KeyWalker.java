package io.troupe.s3.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.UriEncoding;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Finds one page of keys in a directory tree. The order of keys differs from that of names: the
 * directory {@code a} has the key {@code a/}, which follows {@code a.txt}. A directory is therefore
 * deferred until a greater name arrives.
 *
 * <p>All keys in this class are strings with one character for each byte of UTF-8.
 */
final class KeyWalker {
  /** Pages grow, because a listing with a prefix may need only the first entries of a directory. */
  private static final int FIRST_PAGE = 128;

  private static final int MAX_PAGE = 1_024;

  /** The directories. */
  interface Tree {
    /** Returns a page that is empty only if it is the last. */
    DirectoryPage page(long directory, Name from, int maxEntries);

    Optional<Attributes> subdirectory(long directory, Name name);

    DirectoryKind kind(Attributes directory);
  }

  /**
   * A file or a directory with its key.
   *
   * @param attributes empty for a common prefix
   */
  record Item(String key, Optional<Attributes> attributes) {}

  private record Node(String key, Attributes attributes) {}

  private final Tree tree;
  private final String prefix;
  private final String delimiter;
  private final String marker;
  private final int max;
  private final List<Item> items = new ArrayList<>();

  /** The least key that may still be listed. */
  private String from;

  KeyWalker(Tree tree, String prefix, String delimiter, String marker, int max) {
    this.tree = tree;
    this.prefix = prefix;
    this.delimiter = delimiter;
    this.marker = marker;
    this.max = max;
    this.from = marker.compareTo(prefix) < 0 ? prefix : marker + '\0';
  }

  /**
   * Returns up to {@code max} items after the marker.
   *
   * @param directory the one that the prefix names up to its last slash
   */
  List<Item> list(Attributes directory) {
    if (from.startsWith(prefix) && max > 0) {
      walk(new Node(prefix.substring(0, prefix.lastIndexOf('/') + 1), directory));
    }
    return items;
  }

  private static Name nameOf(String bytes) {
    return Name.of(bytes.getBytes(ISO_8859_1));
  }

  /** Like all methods below, returns false once the page is complete. */
  private boolean walk(Node directory) {
    try {
      return walkEntries(directory);
    } catch (FsException e) {
      // Omitting its keys would make a synchronizing client delete their copies.
      throw e.errno() == Errno.EACCES
          ? S3Error.ACCESS_DENIED.because(
              "the key's user may not list the directory /"
                  + UriEncoding.fromByteString(directory.key()))
          : e;
    }
  }

  private boolean walkEntries(Node directory) {
    long inode = directory.attributes().inode();
    Deque<Node> deferred = directoriesBeforeStart(directory);
    int size = FIRST_PAGE;
    DirectoryPage page = tree.page(inode, nameOf(startIn(directory)), size);
    if (isListed(directory, page)
        && !add(new Item(directory.key(), Optional.of(directory.attributes())))) {
      return false;
    }
    while (true) {
      String last = "";
      for (DirectoryEntry entry : page.entries()) {
        last = new String(entry.name().bytes(), ISO_8859_1);
        String key = directory.key() + last;
        if (!visitDeferred(deferred, key) || !key.startsWith(prefix)) {
          return false;
        }
        if (!ObjectKey.isValidPart(entry.name())) {
          continue;
        }
        if (entry.attributes().isDirectory()) {
          deferred.push(new Node(key + "/", entry.attributes()));
        } else if (entry.attributes().isRegular() && !visit(new Node(key, entry.attributes()))) {
          return false;
        }
      }
      if (page.last()) {
        return visitDeferred(deferred, "\uffff");
      }
      size = Math.min(4 * size, MAX_PAGE);
      page =
          tree.page(inode, nameOf(Collections.max(List.of(last + '\0', startIn(directory)))), size);
    }
  }

  private boolean isListed(Node directory, DirectoryPage first) {
    return directory.key().compareTo(from) >= 0
        && tree.kind(directory.attributes()).isObject(first.entries()::isEmpty);
  }

  /** Returns the least name whose key may be listed, apart from {@link #directoriesBeforeStart}. */
  private String startIn(Node directory) {
    return from.startsWith(directory.key()) ? from.substring(directory.key().length()) : "";
  }

  /** Returns the subdirectories whose names precede the start, although their keys may not. */
  private Deque<Node> directoriesBeforeStart(Node directory) {
    Deque<Node> found = new ArrayDeque<>();
    String start = startIn(directory);
    for (int end = 1; end < start.length(); end++) {
      String key = directory.key() + start.substring(0, end) + "/";
      Name name = nameOf(start.substring(0, end));
      if (start.charAt(end) <= '/' && key.startsWith(prefix) && ObjectKey.isValidPart(name)) {
        tree.subdirectory(directory.attributes().inode(), name)
            .ifPresent(a -> found.push(new Node(key, a)));
      }
    }
    return found;
  }

  private boolean visitDeferred(Deque<Node> deferred, String beforeKey) {
    while (!deferred.isEmpty() && deferred.element().key().compareTo(beforeKey) < 0) {
      if (!visit(deferred.pop())) {
        return false;
      }
    }
    return true;
  }

  private boolean visit(Node node) {
    String key = node.key();
    boolean isDirectory = node.attributes().isDirectory();
    if (key.length() > ObjectKey.MAX_BYTES
        || (key.compareTo(from) < 0 && !(isDirectory && from.startsWith(key)))) {
      return true;
    }
    int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
    if (at < 0) {
      return isDirectory ? walk(node) : add(new Item(key, Optional.of(node.attributes())));
    }
    String common = key.substring(0, at + delimiter.length());
    from =
        common.substring(0, common.length() - 1) + (char) (common.charAt(common.length() - 1) + 1);
    return common.compareTo(marker) <= 0 || add(new Item(common, Optional.empty()));
  }

  private boolean add(Item item) {
    items.add(item);
    return items.size() < max;
  }
}
