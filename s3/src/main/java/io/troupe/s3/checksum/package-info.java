/** The checksums that S3 clients send with an object, and the MD5 digest that is its ETag. */
@NullMarked
package io.troupe.s3.checksum;

import org.jspecify.annotations.NullMarked;
