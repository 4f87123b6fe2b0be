/**
 * Generic streams that read an index in pages and then wait for notifications of new data. {@link
 * io.troupe.lsm.pekko.follow.Pages} reads, {@link io.troupe.lsm.pekko.follow.Signals} notifies, and
 * {@link io.troupe.lsm.pekko.follow.PagedQuerySource} is the stream source that connects them.
 */
@NullMarked
package io.troupe.lsm.pekko.follow;

import org.jspecify.annotations.NullMarked;
