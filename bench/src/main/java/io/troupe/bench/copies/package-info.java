/**
 * {@code bench copies}: what three copies of content cost, how fast those of a lost OSD are made
 * anew, and what memory an OSD needs.
 */
@NullMarked
package io.troupe.bench.copies;

import org.jspecify.annotations.NullMarked;
