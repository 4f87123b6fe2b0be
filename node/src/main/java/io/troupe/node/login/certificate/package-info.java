/**
 * Certificates of people, by another authority than the cluster has. TLS has shown that the caller
 * has the private key; all else is checked here.
 */
@NullMarked
package io.troupe.node.login.certificate;

import org.jspecify.annotations.NullMarked;
