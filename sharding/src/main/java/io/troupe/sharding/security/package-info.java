/**
 * Key handling that nodes and clients share: TLS for cluster connections ({@link
 * io.troupe.sharding.security.Artery}), requests to the certificate authority, and key renewal
 * ({@link io.troupe.sharding.security.Renewal}).
 */
@NullMarked
package io.troupe.sharding.security;

import org.jspecify.annotations.NullMarked;
