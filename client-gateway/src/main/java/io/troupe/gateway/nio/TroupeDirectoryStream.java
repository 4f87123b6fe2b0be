package io.troupe.gateway.nio;

import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.volume.DirectoryPage;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/** Iterates over a directory, with one page of entries in memory. */
final class TroupeDirectoryStream implements DirectoryStream<Path> {
  private static final int PAGE_ENTRIES = 512;

  private final TroupePath directory;
  private final long inode;
  private final Filter<? super Path> filter;
  private boolean iteratorReturned;
  private volatile boolean closed;

  TroupeDirectoryStream(TroupePath directory, long inode, Filter<? super Path> filter) {
    this.directory = directory;
    this.inode = inode;
    this.filter = filter;
  }

  @Override
  public synchronized Iterator<Path> iterator() {
    if (closed || iteratorReturned) {
      throw new IllegalStateException(
          closed ? "the directory stream is closed" : "the iterator has already been returned");
    }
    iteratorReturned = true;
    return new EntryIterator();
  }

  @Override
  public void close() {
    closed = true;
  }

  private final class EntryIterator implements Iterator<Path> {
    private Iterator<DirectoryEntry> page = Collections.emptyIterator();
    private long cookie;
    private boolean last;
    private @Nullable Path next;

    @Override
    public synchronized boolean hasNext() {
      try {
        while (next == null && !closed && (page.hasNext() || !last)) {
          if (page.hasNext()) {
            Path path = directory.child(page.next().name());
            next = filter.accept(path) ? path : null;
          } else {
            read();
          }
        }
        return next != null;
      } catch (IOException e) {
        throw new DirectoryIteratorException(e);
      }
    }

    private void read() throws IOException {
      DirectoryPage read =
          NioErrorMapper.value(
              directory
                  .fileSystem()
                  .operations()
                  .inodes()
                  .readDirectory(inode, cookie, PAGE_ENTRIES),
              directory);
      page = read.entries().iterator();
      cookie = read.next();
      last = read.last();
    }

    @Override
    public synchronized Path next() {
      Path found = hasNext() ? next : null;
      if (found == null) {
        throw new NoSuchElementException();
      }
      next = null;
      return found;
    }
  }
}
