package io.troupe.s3.protocol;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/** The supported operations, each with the method, target and subresource that select it. */
public enum Operation {
  LIST_BUCKETS("GET", Target.SERVICE, ""),
  CREATE_BUCKET("PUT", Target.BUCKET, ""),
  HEAD_BUCKET("HEAD", Target.BUCKET, ""),
  DELETE_BUCKET("DELETE", Target.BUCKET, ""),
  GET_BUCKET_LOCATION("GET", Target.BUCKET, "location"),
  GET_BUCKET_VERSIONING("GET", Target.BUCKET, "versioning"),
  GET_CORS("GET", Target.BUCKET, "cors"),
  PUT_CORS("PUT", Target.BUCKET, "cors"),
  DELETE_CORS("DELETE", Target.BUCKET, "cors"),
  LIST_OBJECTS("GET", Target.BUCKET, ""),
  LIST_OBJECT_VERSIONS("GET", Target.BUCKET, "versions"),
  LIST_UPLOADS("GET", Target.BUCKET, "uploads"),
  DELETE_OBJECTS("POST", Target.BUCKET, "delete"),
  GET_ACL("GET", Target.EITHER, "acl"),
  PUT_ACL("PUT", Target.EITHER, "acl"),
  GET_TAGGING("GET", Target.EITHER, "tagging"),
  PUT_TAGGING("PUT", Target.EITHER, "tagging"),
  DELETE_TAGGING("DELETE", Target.EITHER, "tagging"),
  GET_OBJECT("GET", Target.OBJECT, ""),
  HEAD_OBJECT("HEAD", Target.OBJECT, ""),
  GET_OBJECT_ATTRIBUTES("GET", Target.OBJECT, "attributes"),
  PUT_OBJECT("PUT", Target.OBJECT, ""),
  COPY_OBJECT("PUT", Target.COPY, ""),
  DELETE_OBJECT("DELETE", Target.OBJECT, ""),
  CREATE_UPLOAD("POST", Target.OBJECT, "uploads"),
  UPLOAD_PART("PUT", Target.OBJECT, "uploadId"),
  COPY_PART("PUT", Target.COPY, "uploadId"),
  LIST_PARTS("GET", Target.OBJECT, "uploadId"),
  COMPLETE_UPLOAD("POST", Target.OBJECT, "uploadId"),
  ABORT_UPLOAD("DELETE", Target.OBJECT, "uploadId");

  private enum Target {
    SERVICE,
    BUCKET,
    OBJECT,
    COPY,
    /** A bucket or an object. */
    EITHER
  }

  private static final Set<String> SUBRESOURCES =
      Arrays.stream(values())
          .map(o -> o.subresource)
          .filter(s -> !s.isEmpty())
          .collect(Collectors.toUnmodifiableSet());

  private final String method;
  private final Target target;
  private final String subresource;

  Operation(String method, Target target, String subresource) {
    this.method = method;
    this.target = target;
    this.subresource = subresource;
  }

  /** Selects the operation, and refuses a request that asks for anything unsupported. */
  public static Operation of(S3Request request) {
    String subresource =
        request.parameters().keySet().stream()
            .filter(SUBRESOURCES::contains)
            .collect(Collectors.joining("&"));
    Target target = targetOf(request);
    for (Operation operation : values()) {
      if (operation.method.equals(request.method())
          && operation.subresource.equals(subresource)
          && (operation.target == target
              || (operation.target == Target.EITHER
                  && (target == Target.BUCKET || target == Target.OBJECT)))) {
        UnsupportedFeatures.refuse(request, operation);
        return operation;
      }
    }
    throw S3Error.NOT_IMPLEMENTED.because("Troupe does not support this operation");
  }

  private static Target targetOf(S3Request request) {
    if (request.key().isEmpty()) {
      return request.bucket().isEmpty() ? Target.SERVICE : Target.BUCKET;
    }
    return request.header("x-amz-copy-source").isPresent() ? Target.COPY : Target.OBJECT;
  }

  String subresource() {
    return subresource;
  }

  public boolean isRead() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /** Whether the body is the content of an object. Other bodies are small documents. */
  public boolean streamsBody() {
    return this == PUT_OBJECT || this == UPLOAD_PART;
  }
}
