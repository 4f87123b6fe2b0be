/**
 * Translates the partitions' change feeds, which refer to inodes, into changes of paths below one
 * directory. {@link io.troupe.gateway.watch.WatchedPathIndex} is the pure core; {@link
 * io.troupe.gateway.watch.DirectoryTreeWatcher} drives it.
 */
@NullMarked
package io.troupe.gateway.watch;

import org.jspecify.annotations.NullMarked;
