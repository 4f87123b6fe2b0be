/**
 * {@code bench copies}: the cost of three data replicas, the recovery speed after the loss of an
 * OSD, and an OSD's memory use.
 */
@NullMarked
package io.troupe.bench.datareplication;

import org.jspecify.annotations.NullMarked;
