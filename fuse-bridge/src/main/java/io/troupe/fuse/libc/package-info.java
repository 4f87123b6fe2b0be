/**
 * System calls through the foreign function interface. No other package of this module knows libc's
 * struct layouts. Addresses are passed as {@code long}, errors are returned as {@code -errno}, and
 * nothing allocates on the request path. Calls that may block are plain downcalls, because a
 * critical downcall would delay every safepoint.
 */
@NullMarked
package io.troupe.fuse.libc;

import org.jspecify.annotations.NullMarked;
