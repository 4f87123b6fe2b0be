/**
 * What MRCs and clients say about quotas. Each inode counts in the {@link
 * io.troupe.actors.quota.Account}s of its volume, owner, group and trees, with its size. How they
 * are kept: {@code docs/internals/access-control.md}.
 */
@NullMarked
package io.troupe.actors.quota;

import org.jspecify.annotations.NullMarked;
