package io.troupe.s3.operations;

import io.troupe.s3.auth.RequestBody;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.Conditions;
import io.troupe.s3.protocol.Operation;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.S3Response;
import io.troupe.s3.protocol.UriEncoding;
import io.troupe.s3.protocol.XmlElement;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.Buckets;
import io.troupe.s3.store.ObjectKey;
import io.troupe.s3.store.ObjectWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/** An authenticated request, with the volume as its user sees it. */
public record S3Call(S3Request request, RequestBody body, S3Response response, Buckets buckets) {
  private static final int MAX_PAGE = 1_000;

  /** Other requests may be waiting for the memory that a document has reserved. */
  private static final Duration DOCUMENT_TIMEOUT = Duration.ofMinutes(1);

  /** Runs the operation and sends its response. */
  public void run(Operation operation) throws IOException {
    BucketOperations bucket = new BucketOperations(this);
    ListOperations lists = new ListOperations(this);
    ObjectReads reads = new ObjectReads(this);
    ObjectWrites writes = new ObjectWrites(this);
    MultipartOperations uploads = new MultipartOperations(this);
    AttributeOperations attributes = new AttributeOperations(this);
    switch (operation) {
      case LIST_BUCKETS -> lists.buckets();
      case CREATE_BUCKET -> bucket.create();
      case HEAD_BUCKET -> bucket.head();
      case DELETE_BUCKET -> bucket.delete();
      case GET_BUCKET_LOCATION -> bucket.sendEmptySetting("LocationConstraint");
      case GET_BUCKET_VERSIONING -> bucket.sendEmptySetting("VersioningConfiguration");
      case GET_CORS -> bucket.getCors();
      case PUT_CORS -> bucket.putCors();
      case DELETE_CORS -> bucket.deleteCors();
      case LIST_OBJECTS -> lists.objects();
      case LIST_OBJECT_VERSIONS -> lists.versions();
      case LIST_UPLOADS -> new UploadListings(this).uploads();
      case LIST_PARTS -> new UploadListings(this).parts();
      case GET_ACL -> attributes.getAcl();
      case PUT_ACL -> attributes.putAcl();
      case GET_TAGGING -> attributes.getTags();
      case PUT_TAGGING -> attributes.putTags();
      case DELETE_TAGGING -> attributes.deleteTags();
      case GET_OBJECT -> reads.get();
      case HEAD_OBJECT -> reads.head();
      case GET_OBJECT_ATTRIBUTES -> reads.attributes();
      case PUT_OBJECT -> writes.put();
      case COPY_OBJECT -> writes.copy();
      case DELETE_OBJECT -> writes.delete();
      case DELETE_OBJECTS -> writes.deleteAll();
      case CREATE_UPLOAD -> uploads.create();
      case UPLOAD_PART -> uploads.putPart();
      case COPY_PART -> uploads.copyPart();
      case COMPLETE_UPLOAD -> uploads.complete();
      case ABORT_UPLOAD -> uploads.abort();
    }
  }

  /** Looks up the request's bucket. */
  Bucket bucket() {
    return buckets.get(request.bucket());
  }

  ObjectWriter writer() {
    return new ObjectWriter(
        bucket(), ObjectKey.forWriting(request.key()), Conditions.of(request, ""));
  }

  /** Reads and verifies a body that is a document. */
  byte[] document(Optional<ChecksumClaim> claim) throws IOException {
    DigestingStream in = body.open(claim, XmlElement.MAX_BYTES);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] buffer = new byte[4_096];
    long start = System.nanoTime();
    for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
      bytes.write(buffer, 0, n);
      if (System.nanoTime() - start > DOCUMENT_TIMEOUT.toNanos()) {
        throw S3Error.REQUEST_TIMEOUT.because("an XML document must arrive within a minute");
      }
    }
    in.finish();
    return bytes.toByteArray();
  }

  XmlElement xml(String root) throws IOException {
    return XmlElement.parse(document(ChecksumClaim.of(request)), root);
  }

  /** Limits a requested page size, which is the largest if it is absent. */
  static int pageSize(OptionalLong requested) {
    return (int) Math.min(requested.orElse(MAX_PAGE), MAX_PAGE);
  }

  /** Returns the encoding that the client wants for keys, some of which XML cannot express. */
  UnaryOperator<String> keyEncoding() {
    Optional<String> type = request.parameter("encoding-type");
    if (type.filter(t -> !t.equals("url")).isPresent()) {
      throw S3Error.INVALID_ARGUMENT.because("encoding-type must be url");
    }
    return type.isPresent() ? UriEncoding::encodePath : UnaryOperator.identity();
  }

  void sendChecksum(Optional<Checksum> checksum) {
    checksum.ifPresent(c -> response.header(c.algorithm().header(), c.value()));
  }

  static XmlWriter addChecksum(XmlWriter xml, Optional<Checksum> checksum) {
    checksum.ifPresent(c -> xml.add(c.algorithm().element(), c.value()));
    return xml;
  }

  /** Adds an element that names a user by its uid. */
  static XmlWriter addUser(XmlWriter xml, String element, int uid) {
    String id = Integer.toUnsignedString(uid);
    return xml.open(element).add("ID", id).add("DisplayName", id).close();
  }
}
