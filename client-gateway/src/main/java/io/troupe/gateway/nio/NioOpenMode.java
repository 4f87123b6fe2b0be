package io.troupe.gateway.nio;

import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/**
 * The parsed options for opening a file.
 *
 * @param synced whether each write is on stable storage before it returns
 * @param follow whether a final symbolic link is followed
 */
record NioOpenMode(
    boolean read,
    boolean write,
    boolean append,
    boolean truncate,
    boolean create,
    boolean createNew,
    boolean deleteOnClose,
    boolean synced,
    boolean follow) {

  static boolean follows(LinkOption... options) {
    for (LinkOption option : options) {
      if (option == LinkOption.NOFOLLOW_LINKS) {
        return false;
      }
    }
    return true;
  }

  static NioOpenMode of(Set<? extends OpenOption> options) {
    for (OpenOption option : options) {
      if (!(option instanceof StandardOpenOption) && option != LinkOption.NOFOLLOW_LINKS) {
        throw option == null
            ? new NullPointerException()
            : new UnsupportedOperationException("unsupported open option: " + option);
      }
    }
    boolean append = options.contains(StandardOpenOption.APPEND);
    boolean write = append || options.contains(StandardOpenOption.WRITE);
    boolean read = options.contains(StandardOpenOption.READ) || !write;
    boolean truncate = write && options.contains(StandardOpenOption.TRUNCATE_EXISTING);
    if (append && options.contains(StandardOpenOption.READ)) {
      throw new IllegalArgumentException("READ with APPEND is not allowed");
    }
    if (append && truncate) {
      throw new IllegalArgumentException("APPEND with TRUNCATE_EXISTING is not allowed");
    }
    boolean deleteOnClose = options.contains(StandardOpenOption.DELETE_ON_CLOSE);
    return new NioOpenMode(
        read,
        write,
        append,
        truncate,
        write && options.contains(StandardOpenOption.CREATE),
        write && options.contains(StandardOpenOption.CREATE_NEW),
        deleteOnClose,
        options.contains(StandardOpenOption.SYNC) || options.contains(StandardOpenOption.DSYNC),
        !deleteOnClose && !options.contains(LinkOption.NOFOLLOW_LINKS));
  }
}
