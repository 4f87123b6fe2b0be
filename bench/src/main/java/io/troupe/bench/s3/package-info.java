/**
 * {@code bench s3}: compares the S3 gateway with MinIO. Start with {@link
 * io.troupe.bench.s3.S3Bench}.
 */
@NullMarked
package io.troupe.bench.s3;

import org.jspecify.annotations.NullMarked;
