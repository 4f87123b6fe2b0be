/**
 * Reads of a partition's committed records, on its master or, with bounded staleness, on any
 * member. Start with {@link MetadataReadDispatcher}.
 */
@NullMarked
package io.troupe.mrc.read;

import org.jspecify.annotations.NullMarked;
