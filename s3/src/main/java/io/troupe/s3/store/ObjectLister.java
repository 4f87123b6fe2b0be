package io.troupe.s3.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.s3.protocol.UriEncoding;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Lists the objects of a bucket in the order of their keys. It reads no file's content. */
public final class ObjectLister {
  /**
   * The parameters of a listing, of which the texts may be empty.
   *
   * @param marker the listing starts after this key
   */
  public record Query(String prefix, String delimiter, String marker, int maxKeys) {}

  /**
   * One page.
   *
   * @param next the marker of the next page; empty for the last
   */
  public record Page(
      List<StoredObject> objects, List<String> commonPrefixes, Optional<String> next) {}

  private static final Page EMPTY = new Page(List.of(), List.of(), Optional.empty());

  private record VolumeTree(UserVolume volume) implements KeyWalker.Tree {
    @Override
    public DirectoryPage page(long directory, Name from, int maxEntries) {
      return volume.pageByName(directory, from, maxEntries);
    }

    @Override
    public Optional<Attributes> subdirectory(long directory, Name name) {
      return volume.lookup(directory, name).filter(UserVolume::isPlainDirectory);
    }

    @Override
    public DirectoryKind kind(Attributes directory) {
      return DirectoryKind.of(volume, directory);
    }
  }

  private ObjectLister() {}

  public static Page list(Bucket bucket, Query query) {
    VolumeTree tree = new VolumeTree(bucket.volume());
    Optional<Attributes> top = directoryOf(query.prefix(), bucket.attributes(), tree);
    if (top.isEmpty() || query.maxKeys() == 0) {
      return EMPTY;
    }
    List<KeyWalker.Item> found =
        new KeyWalker(
                tree,
                UriEncoding.toByteString(query.prefix()),
                UriEncoding.toByteString(query.delimiter()),
                UriEncoding.toByteString(query.marker()),
                query.maxKeys() + 1)
            .list(top.get());
    List<KeyWalker.Item> items = found.subList(0, Math.min(found.size(), query.maxKeys()));
    return new Page(
        describe(bucket, items.stream().filter(item -> item.attributes().isPresent()).toList()),
        items.stream()
            .filter(item -> item.attributes().isEmpty())
            .map(ObjectLister::keyOf)
            .toList(),
        found.size() > items.size() ? Optional.of(keyOf(items.getLast())) : Optional.empty());
  }

  private static String keyOf(KeyWalker.Item item) {
    return UriEncoding.fromByteString(item.key());
  }

  static Optional<Attributes> directoryOf(String prefix, Attributes bucket, KeyWalker.Tree tree) {
    Optional<Attributes> directory = Optional.of(bucket);
    List<String> names = List.of(prefix.split("/", -1));
    for (String text : names.subList(0, names.size() - 1)) {
      Name name = Name.of(text);
      directory =
          directory
              .filter(_ -> ObjectKey.isValidPart(name))
              .flatMap(a -> tree.subdirectory(a.inode(), name));
    }
    return directory;
  }

  private static List<StoredObject> describe(Bucket bucket, List<KeyWalker.Item> items) {
    UserVolume volume = bucket.volume();
    List<Result<byte[]>> xattrs =
        volume.attemptAll(
            items,
            item -> volume.fs().getXattr(item.attributes().orElseThrow().inode(), Xattrs.OBJECT));
    List<StoredObject> objects = new ArrayList<>(items.size());
    for (int i = 0; i < items.size(); i++) {
      String key = keyOf(items.get(i));
      Attributes attributes = items.get(i).attributes().orElseThrow();
      if (UserVolume.failedWith(xattrs.get(i), Errno.ENOENT, Errno.ESTALE)) {
        new ObjectReader(bucket)
            .statForListing(key)
            .ifPresent(objects::add); // it was just replaced or deleted
      } else {
        // As with ls, a file that the user may not read is listed, but without its digest.
        Optional<byte[]> xattr = UserVolume.valueUnless(xattrs.get(i), Errno.ENODATA, Errno.EACCES);
        objects.add(new StoredObject(key, attributes, ObjectMetadata.decode(xattr, attributes)));
      }
    }
    return objects;
  }
}
