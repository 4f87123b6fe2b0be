/**
 * The cluster's certificate authority. Every node with role dir holds the CA's private key and runs
 * a {@link io.troupe.node.keys.CertificateAuthorityServer} that issues keys. All nodes store the
 * {@link io.troupe.node.keys.IssuedKeyRegistry} of issued and revoked keys. Users who log in get
 * their keys from the {@link io.troupe.node.keys.LoginRequestHandler}.
 */
@NullMarked
package io.troupe.node.keys;

import org.jspecify.annotations.NullMarked;
