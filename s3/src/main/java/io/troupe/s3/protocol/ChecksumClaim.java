package io.troupe.s3.protocol;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The checksum that a request announces.
 *
 * @param value empty if it follows in a trailer, or if the client only names the algorithm
 */
public record ChecksumClaim(
    ChecksumAlgorithm algorithm, Optional<String> value, boolean isInTrailer) {
  public static Optional<ChecksumClaim> of(S3Request request) {
    List<ChecksumClaim> claims = new ArrayList<>();
    for (ChecksumAlgorithm algorithm : ChecksumAlgorithm.values()) {
      request
          .header(algorithm.header())
          .ifPresent(v -> claims.add(new ChecksumClaim(algorithm, Optional.of(v), false)));
    }
    request
        .header("x-amz-trailer")
        .map(
            name ->
                algorithm(
                    name.toLowerCase(Locale.ROOT).replace(ChecksumAlgorithm.HEADER_PREFIX, "")))
        .ifPresent(algorithm -> claims.add(new ChecksumClaim(algorithm, Optional.empty(), true)));
    Optional<ChecksumAlgorithm> named =
        request.header("x-amz-sdk-checksum-algorithm").map(ChecksumClaim::algorithm);
    if (claims.isEmpty()) {
      return named.map(algorithm -> new ChecksumClaim(algorithm, Optional.empty(), false));
    }
    if (claims.size() > 1 || named.filter(a -> a != claims.getFirst().algorithm()).isPresent()) {
      throw S3Error.INVALID_REQUEST.because("a request can have only one checksum algorithm");
    }
    return Optional.of(claims.getFirst());
  }

  /** Returns the algorithm that a copy or a multipart upload is to use. */
  public static Optional<ChecksumAlgorithm> requestedAlgorithm(S3Request request) {
    return request.header("x-amz-checksum-algorithm").map(ChecksumClaim::algorithm);
  }

  /** Returns the type of a multipart object's checksum, given the header x-amz-checksum-type. */
  public static Checksum.Type multipartType(
      Optional<ChecksumAlgorithm> algorithm, Optional<String> requested) {
    boolean mustBeFull = algorithm.equals(Optional.of(ChecksumAlgorithm.CRC64NVME));
    String type = requested.orElse(mustBeFull ? "FULL_OBJECT" : "COMPOSITE");
    if (type.equals("FULL_OBJECT") && algorithm.filter(ChecksumAlgorithm::isCrc).isPresent()) {
      return Checksum.Type.FULL_OBJECT;
    }
    if (type.equals("COMPOSITE") && !mustBeFull) {
      return Checksum.Type.COMPOSITE;
    }
    throw S3Error.INVALID_REQUEST.because("the checksum type does not suit the checksum algorithm");
  }

  public static ChecksumAlgorithm algorithm(String name) {
    return ChecksumAlgorithm.named(name)
        .filter(ChecksumAlgorithm::isAvailable)
        .orElseThrow(
            () -> S3Error.NOT_IMPLEMENTED.because("Troupe does not support the checksum " + name));
  }

  /** Throws unless the computed checksum has the claimed value. */
  public static void verify(Checksum computed, String claimed) {
    if (!computed.matches(claimed)) {
      throw S3Error.BAD_DIGEST.because(
          "the content does not have the given " + computed.algorithm() + " checksum");
    }
  }
}
