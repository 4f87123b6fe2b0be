/**
 * Access keys and signatures. {@link io.troupe.s3.auth.Authenticator} verifies a request before its
 * body is read, and {@link io.troupe.s3.auth.RequestBody} verifies the body before anything is
 * stored under a name. The cluster, not this package, decides what a key may do.
 */
@NullMarked
package io.troupe.s3.auth;

import org.jspecify.annotations.NullMarked;
