package io.troupe.s3.checksum;

import java.util.Optional;

/**
 * What is known about the content of an object or a part after it has been read.
 *
 * @param md5 in hexadecimal
 */
public record ContentDigest(long sizeBytes, String md5, Optional<Checksum> checksum) {}
