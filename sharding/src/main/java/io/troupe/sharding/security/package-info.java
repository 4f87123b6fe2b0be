/**
 * What nodes and clients alike do with their keys: the cluster's connections within TLS ({@link
 * io.troupe.sharding.security.Artery}), calls to who issues keys, and their {@link
 * io.troupe.sharding.security.Renewal}.
 */
@NullMarked
package io.troupe.sharding.security;

import org.jspecify.annotations.NullMarked;
