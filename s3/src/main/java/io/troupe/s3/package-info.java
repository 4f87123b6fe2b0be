/**
 * The S3 gateway, in which a bucket is a directory and an object is a file. It keeps no object
 * state, so any number of gateways can serve a volume.
 *
 * <p>{@link io.troupe.s3.S3Handler} takes a request through {@code auth} to one of the {@code
 * operations}, which use {@code store} to reach the volume. See docs/internals/s3.md.
 */
@NullMarked
package io.troupe.s3;

import org.jspecify.annotations.NullMarked;
