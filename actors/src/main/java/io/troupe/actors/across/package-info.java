/**
 * Messages of the two-phase commit between the partitions of a volume. Start with {@link
 * io.troupe.actors.across.Share}.
 */
@NullMarked
package io.troupe.actors.across;

import org.jspecify.annotations.NullMarked;
