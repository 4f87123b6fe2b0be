/**
 * S3's use of HTTP and XML: requests, responses, errors, conditions and ranges. Nothing here knows
 * of volumes. Header values are strings with one character for each byte, and all other text is
 * Unicode.
 */
@NullMarked
package io.troupe.s3.protocol;

import org.jspecify.annotations.NullMarked;
