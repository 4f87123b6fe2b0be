/**
 * Logins with user certificates from an external CA. TLS has proven that the caller has the private
 * key; this package verifies everything else.
 */
@NullMarked
package io.troupe.node.login.certificate;

import org.jspecify.annotations.NullMarked;
