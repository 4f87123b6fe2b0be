/**
 * Key handling that nodes and clients share: TLS for cluster connections ({@link
 * io.troupe.sharding.security.ArteryTlsProvider}), requests to the certificate authority, and key
 * renewal ({@link io.troupe.sharding.security.CertificateRenewer}).
 */
@NullMarked
package io.troupe.sharding.security;

import org.jspecify.annotations.NullMarked;
