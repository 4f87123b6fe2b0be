/**
 * Turns what partitions tell of inodes and entries into changes of paths below one directory.
 * {@link io.troupe.gateway.watch.WatchedTree} is the pure core; {@link
 * io.troupe.gateway.watch.TreeWatch} feeds it.
 */
@NullMarked
package io.troupe.gateway.watch;

import org.jspecify.annotations.NullMarked;
