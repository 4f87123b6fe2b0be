/**
 * What a partition tells those who watch it: {@link io.troupe.actors.notice.Notice}s, numbered in
 * the order of their commits. They name inodes and entries; paths are the watcher's to find.
 */
@NullMarked
package io.troupe.actors.notice;

import org.jspecify.annotations.NullMarked;
