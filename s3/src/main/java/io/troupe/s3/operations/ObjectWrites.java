package io.troupe.s3.operations;

import io.troupe.actors.errors.FsException;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.ObjectHeaders;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.Tags;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.UnsupportedFeatures;
import io.troupe.s3.protocol.XmlElement;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.ObjectKey;
import io.troupe.s3.store.ObjectMetadata;
import io.troupe.s3.store.ObjectWriter;
import io.troupe.s3.store.OpenObject;
import io.troupe.s3.store.RangeReader;
import io.troupe.s3.store.StoredObject;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Gatherers;

/** Stores, copies and deletes objects. */
record ObjectWrites(S3Call call) {
  private static final int MAX_DELETED = 1_000;

  /** Concurrent deletions share the MRC's syncs. */
  private static final int PARALLEL_DELETIONS = 32;

  void put() throws IOException {
    S3Request request = call.request();
    Optional<ChecksumClaim> claim = ChecksumClaim.of(request);
    if (request.header("content-length").isEmpty()
        && request.header("transfer-encoding").isEmpty()) {
      throw S3Error.MISSING_CONTENT_LENGTH.because(
          "the request needs Content-Length or Transfer-Encoding");
    }
    ObjectMetadata stored =
        call.writer()
            .put(
                call.body().open(claim, ObjectWriter.MAX_OBJECT_BYTES),
                ObjectHeaders.of(request),
                Tags.of(request))
            .metadata();
    call.sendChecksum(stored.checksum());
    stored.checksum().ifPresent(c -> call.response().header("x-amz-checksum-type", c.type()));
    call.response().header("ETag", stored.quotedEtag()).sendEmpty(200);
  }

  private boolean replaces(String directive) {
    String value = call.request().header(directive).orElse("COPY");
    if (!value.equals("COPY") && !value.equals("REPLACE")) {
      throw S3Error.INVALID_ARGUMENT.because(directive + " must be COPY or REPLACE");
    }
    return value.equals("REPLACE");
  }

  void copy() throws IOException {
    ObjectWriter writer = call.writer();
    CopySource source = CopySource.of(call);
    boolean isSame =
        source.bucket().name().equals(call.request().bucket())
            && source.key().equals(call.request().key());
    boolean changesAnything =
        replaces("x-amz-metadata-directive")
            || replaces("x-amz-tagging-directive")
            || ChecksumClaim.requestedAlgorithm(call.request()).isPresent();
    if (isSame && !changesAnything) {
      throw S3Error.INVALID_REQUEST.because(
          "a copy of an object to its own key must replace its metadata");
    }
    call.response().sendXmlWhenDone(() -> copy(source, writer, isSame));
  }

  private XmlWriter copy(CopySource source, ObjectWriter writer, boolean isSame)
      throws IOException {
    S3Request request = call.request();
    try (OpenObject open = source.open()) {
      StoredObject from = open.object();
      SortedMap<String, String> headers =
          replaces("x-amz-metadata-directive")
              ? ObjectHeaders.of(request)
              : from.metadata().headers();
      Tags tags =
          replaces("x-amz-tagging-directive")
              ? Tags.of(request)
              : source.bucket().tags(from.attributes());
      Optional<ChecksumAlgorithm> present = from.metadata().checksum().map(Checksum::algorithm);
      Optional<ChecksumAlgorithm> algorithm =
          ChecksumClaim.requestedAlgorithm(request).or(() -> present);
      if (isSame && algorithm.equals(present)) {
        return copyResult(writer.replaceMetadata(from, headers, tags));
      }
      ByteRange all = new ByteRange(0, from.sizeBytes());
      try (RangeReader in = open.read(all)) {
        return copyResult(
            (isSame ? writer.onlyOver(from) : writer)
                .put(CopySource.content(in, all, algorithm), headers, tags));
      }
    }
  }

  private static XmlWriter copyResult(StoredObject copy) {
    XmlWriter xml =
        XmlWriter.of("CopyObjectResult")
            .add("ETag", copy.metadata().quotedEtag())
            .add("LastModified", Timestamps.forXml(copy.lastModified()));
    return S3Call.addChecksum(xml, copy.metadata().checksum());
  }

  void delete() throws IOException {
    Bucket bucket = call.bucket();
    ObjectKey.parse(call.request().key()).ifPresent(key -> ObjectWriter.delete(bucket, key));
    call.response().sendEmpty(204);
  }

  void deleteAll() throws IOException {
    Bucket bucket = call.bucket();
    XmlElement request = call.xml("Delete");
    List<XmlElement> objects = request.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_DELETED) {
      throw XmlElement.malformed("it must list 1 to " + MAX_DELETED + " objects");
    }
    List<String> keys = objects.stream().map(object -> object.required("Key")).toList();
    boolean isQuiet =
        request.optional("Quiet").filter(text -> text.strip().equalsIgnoreCase("true")).isPresent();
    call.response()
        .sendXmlWhenDone(
            () -> {
              List<Optional<S3Exception>> errors =
                  objects.stream()
                      .gather(
                          Gatherers.mapConcurrent(PARALLEL_DELETIONS, o -> tryDelete(bucket, o)))
                      .toList();
              return deleteResult(keys, errors, isQuiet);
            });
  }

  private static Optional<S3Exception> tryDelete(Bucket bucket, XmlElement object) {
    if (object
        .optional("VersionId")
        .filter(id -> !id.isEmpty() && !id.equals("null"))
        .isPresent()) {
      return Optional.of(UnsupportedFeatures.versions());
    }
    if (object.children().stream()
        .anyMatch(child -> !List.of("Key", "VersionId").contains(child.name()))) {
      return Optional.of(
          S3Error.NOT_IMPLEMENTED.because("Troupe does not support conditional deletions"));
    }
    try {
      ObjectKey.parse(object.required("Key")).ifPresent(key -> ObjectWriter.delete(bucket, key));
      return Optional.empty();
    } catch (FsException e) {
      return Optional.of(S3Exception.of(e));
    }
  }

  private static XmlWriter deleteResult(
      List<String> keys, List<Optional<S3Exception>> errors, boolean isQuiet) {
    XmlWriter xml = XmlWriter.of("DeleteResult");
    for (int i = 0; i < keys.size(); i++) {
      if (errors.get(i).isPresent()) {
        S3Exception e = errors.get(i).get();
        xml.open("Error")
            .add("Key", keys.get(i))
            .add("Code", e.error().code())
            .add("Message", e.text())
            .close();
      } else if (!isQuiet) {
        xml.open("Deleted").add("Key", keys.get(i)).close();
      }
    }
    return xml;
  }
}
