/**
 * The separate request port of release 0.2, and the reply that tells clients its number. Later
 * releases send requests to the cluster port.
 */
@NullMarked
package io.troupe.sharding.compat;

import org.jspecify.annotations.NullMarked;
