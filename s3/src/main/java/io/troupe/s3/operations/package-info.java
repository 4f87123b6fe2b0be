/**
 * The S3 operations: each reads its parameters, calls {@code store}, and writes the response. Start
 * at {@link io.troupe.s3.operations.S3Call#run}.
 */
@NullMarked
package io.troupe.s3.operations;

import org.jspecify.annotations.NullMarked;
