package io.troupe.s3.store;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.Conditions;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.XmlElement;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What a client expects of the object when it completes an upload. The checks here use no volume.
 *
 * @param parts in ascending order, and not empty
 */
public record CompletionRequest(
    List<Part> parts,
    Optional<ChecksumClaim> checksum,
    Optional<String> checksumType,
    OptionalLong sizeBytes) {
  private static final Pattern MD5 = Pattern.compile("[0-9a-f]{32}");

  /** A part as the client lists it. */
  public record Part(int number, String etag, Map<ChecksumAlgorithm, String> checksums) {}

  public static CompletionRequest of(S3Request request, XmlElement xml) {
    List<Part> parts = xml.all("Part").stream().map(CompletionRequest::part).toList();
    if (parts.isEmpty()) {
      throw XmlElement.malformed("it lists no part");
    }
    // A client that has sent a part twice may list both attempts, of which the last one counts.
    SortedMap<Integer, Part> byNumber = new TreeMap<>();
    for (Part part : parts) {
      if (!byNumber.isEmpty() && part.number() < byNumber.lastKey()) {
        throw S3Error.INVALID_PART_ORDER.because("list the parts in ascending order");
      }
      byNumber.put(part.number(), part);
    }
    return new CompletionRequest(
        List.copyOf(byNumber.values()),
        ChecksumClaim.of(request).filter(claim -> claim.value().isPresent()),
        request.header("x-amz-checksum-type"),
        request.numberHeader("x-amz-mp-object-size"));
  }

  private static Part part(XmlElement xml) {
    String number = xml.required("PartNumber").strip();
    if (!number.matches("[0-9]{1,9}")) {
      throw XmlElement.malformed("PartNumber must be a whole number");
    }
    Map<ChecksumAlgorithm, String> checksums = new EnumMap<>(ChecksumAlgorithm.class);
    for (XmlElement child : xml.children()) {
      if (child.name().startsWith("Checksum") && !child.text().isBlank()) {
        checksums.put(
            ChecksumClaim.algorithm(child.name().substring("Checksum".length())),
            child.text().strip());
      }
    }
    return new Part(Integer.parseInt(number), Conditions.unquoted(xml.required("ETag")), checksums);
  }

  /** Returns the object's ETag; empty if a part's ETag is no MD5 digest. */
  Optional<String> etag() {
    if (!parts.stream().map(Part::etag).allMatch(MD5.asMatchPredicate())) {
      return Optional.empty();
    }
    byte[] digests =
        HexFormat.of().parseHex(parts.stream().map(Part::etag).collect(Collectors.joining()));
    return Optional.of(
        HexFormat.of().formatHex(ChecksumAlgorithm.MD5.hash(digests)) + "-" + parts.size());
  }

  /** Throws unless the uploaded parts are the listed ones, and returns the object's checksum. */
  Optional<Checksum> verify(UploadManifest manifest, List<ContentDigest> uploaded) {
    if (uploaded.size() != parts.size()) {
      throw S3Error.INVALID_PART.because("a listed part has not been uploaded");
    }
    for (int i = 0; i < parts.size(); i++) {
      verify(parts.get(i), uploaded.get(i));
    }
    if (uploaded.stream()
        .limit(parts.size() - 1L)
        .anyMatch(p -> p.sizeBytes() < MultipartUpload.MIN_PART_BYTES)) {
      throw S3Error.ENTITY_TOO_SMALL.because("each part except the last must have at least 5 MiB");
    }
    long total = uploaded.stream().mapToLong(ContentDigest::sizeBytes).sum();
    if (sizeBytes.orElse(total) != total) {
      throw S3Error.INVALID_REQUEST.because(
          "the parts have " + total + " bytes, unlike x-amz-mp-object-size");
    }
    Optional<Checksum> whole =
        manifest
            .algorithm()
            .or(() -> checksum.map(ChecksumClaim::algorithm))
            .map(a -> combine(a, typeOf(manifest, a), uploaded));
    if (checksum.isPresent() && checksum.get().algorithm() != whole.orElseThrow().algorithm()) {
      throw S3Error.INVALID_REQUEST.because(
          "the upload was created with another checksum algorithm");
    }
    checksum
        .flatMap(ChecksumClaim::value)
        .ifPresent(value -> ChecksumClaim.verify(whole.orElseThrow(), value));
    return whole;
  }

  private static void verify(Part listed, ContentDigest uploaded) {
    boolean haveSameChecksums =
        listed.checksums().entrySet().stream()
            .allMatch(
                c ->
                    uploaded
                        .checksum()
                        .equals(Optional.of(new Checksum(c.getKey(), c.getValue()))));
    if (!listed.etag().equals(uploaded.md5()) || !haveSameChecksums) {
      throw S3Error.INVALID_PART.because(
          "part " + listed.number() + " has another ETag or checksum");
    }
  }

  private Checksum.Type typeOf(UploadManifest manifest, ChecksumAlgorithm algorithm) {
    if (manifest.algorithm().isEmpty()) {
      return ChecksumClaim.multipartType(Optional.of(algorithm), checksumType);
    }
    if (checksumType.filter(type -> !type.equals(manifest.checksumType().name())).isPresent()) {
      throw S3Error.BAD_DIGEST.because(
          "the upload was created with the checksum type " + manifest.checksumType());
    }
    return manifest.checksumType();
  }

  private static Checksum combine(
      ChecksumAlgorithm algorithm, Checksum.Type type, List<ContentDigest> uploaded) {
    List<Checksum> all =
        uploaded.stream()
            .flatMap(part -> part.checksum().stream())
            .filter(c -> c.algorithm() == algorithm)
            .toList();
    if (all.size() != uploaded.size()) {
      throw S3Error.INVALID_REQUEST.because(
          "not all parts were uploaded with a " + algorithm + " checksum");
    }
    if (type == Checksum.Type.COMPOSITE) {
      return Checksum.composite(all);
    }
    Checksum whole = all.getFirst();
    for (int i = 1; i < all.size(); i++) {
      whole = whole.followedBy(all.get(i), uploaded.get(i).sizeBytes());
    }
    return whole;
  }
}
