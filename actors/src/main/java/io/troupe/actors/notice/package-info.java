/**
 * Change notifications that a partition sends to watchers: {@link io.troupe.actors.notice.Notice}s,
 * numbered in commit order. They name inodes and entries; the watcher resolves the paths.
 */
@NullMarked
package io.troupe.actors.notice;

import org.jspecify.annotations.NullMarked;
