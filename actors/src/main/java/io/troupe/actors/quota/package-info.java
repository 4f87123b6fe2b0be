/**
 * Quota messages and values. Each inode and its size are charged to the {@link
 * io.troupe.actors.quota.Account}s of its volume, owner, group and subtrees. See {@code
 * docs/internals/access-control.md}.
 */
@NullMarked
package io.troupe.actors.quota;

import org.jspecify.annotations.NullMarked;
