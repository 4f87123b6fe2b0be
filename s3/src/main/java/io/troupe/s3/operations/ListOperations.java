package io.troupe.s3.operations;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.FileTime;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.ObjectLister;
import io.troupe.s3.store.StoredObject;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Lists buckets and objects. */
record ListOperations(S3Call call) {
  private static final int MAX_BUCKETS = 10_000;

  private String parameter(String name) {
    return call.request().parameter(name).orElse("");
  }

  private static String toToken(String marker) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(marker.getBytes(UTF_8));
  }

  private Optional<String> tokenMarker() {
    try {
      return Optional.of(
              new String(Base64.getUrlDecoder().decode(parameter("continuation-token")), UTF_8))
          .filter(marker -> !marker.isEmpty());
    } catch (IllegalArgumentException e) {
      throw S3Error.INVALID_ARGUMENT.because(
          "the continuation token is not from an earlier listing");
    }
  }

  void buckets() throws IOException {
    int max =
        Math.clamp(
            call.request().numberParameter("max-buckets").orElse(MAX_BUCKETS), 1, MAX_BUCKETS);
    List<Bucket> found =
        call.buckets().list(parameter("prefix"), tokenMarker().orElse(""), max + 1);
    XmlWriter xml = XmlWriter.of("ListAllMyBucketsResult");
    S3Call.addUser(xml, "Owner", call.buckets().volume().key().uid()).open("Buckets");
    for (Bucket bucket : found.subList(0, Math.min(max, found.size()))) {
      FileTime created = bucket.attributes().btime().orElse(bucket.attributes().ctime());
      xml.open("Bucket")
          .add("Name", bucket.name())
          .add("CreationDate", Timestamps.forXml(Timestamps.of(created)))
          .close();
    }
    xml.close().addIfPresent("Prefix", call.request().parameter("prefix"));
    if (found.size() > max) {
      xml.add("ContinuationToken", toToken(found.get(max - 1).name()));
    }
    call.response().sendXml(xml);
  }

  void objects() throws IOException {
    UnaryOperator<String> encoding = call.keyEncoding();
    XmlWriter xml = XmlWriter.of("ListBucketResult");
    boolean isVersion2 = parameter("list-type").equals("2");
    ObjectLister.Page page =
        list(
            xml, isVersion2 ? tokenMarker().orElse(parameter("start-after")) : parameter("marker"));
    if (isVersion2) {
      xml.add("KeyCount", page.objects().size() + page.commonPrefixes().size())
          .addIfPresent("StartAfter", call.request().parameter("start-after").map(encoding))
          .addIfPresent("ContinuationToken", call.request().parameter("continuation-token"))
          .addIfPresent("NextContinuationToken", page.next().map(ListOperations::toToken));
    } else {
      xml.add("Marker", encoding.apply(parameter("marker")))
          .addIfPresent("NextMarker", page.next().map(encoding));
    }
    for (StoredObject object : page.objects()) {
      addObject(
              xml.open("Contents"),
              object,
              !isVersion2 || parameter("fetch-owner").equalsIgnoreCase("true"))
          .close();
    }
    send(xml, page);
  }

  /** As in a bucket that never had versioning, each object has the one version "null". */
  void versions() throws IOException {
    XmlWriter xml = XmlWriter.of("ListVersionsResult");
    ObjectLister.Page page = list(xml, parameter("key-marker"));
    xml.add("KeyMarker", call.keyEncoding().apply(parameter("key-marker")))
        .add("VersionIdMarker", parameter("version-id-marker"))
        .addIfPresent("NextKeyMarker", page.next().map(call.keyEncoding()))
        .addIfPresent("NextVersionIdMarker", page.next().map(_ -> "null"));
    for (StoredObject object : page.objects()) {
      addObject(xml.open("Version"), object, true)
          .add("VersionId", "null")
          .add("IsLatest", true)
          .close();
    }
    send(xml, page);
  }

  /** Lists a page, and adds the elements that all kinds of listings have. */
  private ObjectLister.Page list(XmlWriter xml, String marker) {
    int max = S3Call.pageSize(call.request().numberParameter("max-keys"));
    ObjectLister.Page page =
        ObjectLister.list(
            call.bucket(),
            new ObjectLister.Query(parameter("prefix"), parameter("delimiter"), marker, max));
    xml.add("Name", call.request().bucket())
        .add("Prefix", call.keyEncoding().apply(parameter("prefix")))
        .addIfPresent(
            "Delimiter",
            call.request().parameter("delimiter").filter(d -> !d.isEmpty()).map(call.keyEncoding()))
        .addIfPresent("EncodingType", call.request().parameter("encoding-type"))
        .add("MaxKeys", max)
        .add("IsTruncated", page.next().isPresent());
    return page;
  }

  private XmlWriter addObject(XmlWriter xml, StoredObject object, boolean hasOwner) {
    xml.add("Key", call.keyEncoding().apply(object.key()))
        .add("LastModified", Timestamps.forXml(object.lastModified()))
        .add("ETag", object.metadata().quotedEtag())
        .add("Size", object.sizeBytes())
        .add("StorageClass", "STANDARD");
    return hasOwner ? S3Call.addUser(xml, "Owner", object.attributes().uid()) : xml;
  }

  private void send(XmlWriter xml, ObjectLister.Page page) throws IOException {
    page.commonPrefixes()
        .forEach(
            prefix ->
                xml.open("CommonPrefixes").add("Prefix", call.keyEncoding().apply(prefix)).close());
    call.response().sendXml(xml);
  }
}
