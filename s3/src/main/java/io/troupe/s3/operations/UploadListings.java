package io.troupe.s3.operations;

import io.troupe.actors.fs.Name;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.MultipartUpload;
import io.troupe.s3.store.UploadDirectory;
import io.troupe.s3.store.UploadedPart;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Lists the user's multipart uploads, and their parts. */
record UploadListings(S3Call call) {
  /** An upload, or a common prefix, which has no id. */
  private record Position(String key, String id) {
    static final Comparator<Position> ORDER =
        Comparator.comparing((Position p) -> Name.of(p.key())).thenComparing(Position::id);
  }

  private String parameter(String name) {
    return call.request().parameter(name).orElse("");
  }

  private XmlWriter addUsers(XmlWriter xml) {
    int uid = call.buckets().volume().key().uid();
    return S3Call.addUser(S3Call.addUser(xml, "Initiator", uid), "Owner", uid)
        .add("StorageClass", "STANDARD");
  }

  void uploads() throws IOException {
    UnaryOperator<String> encoding = call.keyEncoding();
    int max = Math.max(1, S3Call.pageSize(call.request().numberParameter("max-uploads")));
    NavigableMap<Position, Instant> page = firstUploads(max + 1);
    XmlWriter xml =
        XmlWriter.of("ListMultipartUploadsResult")
            .add("Bucket", call.request().bucket())
            .add("KeyMarker", encoding.apply(parameter("key-marker")))
            .add("UploadIdMarker", parameter("upload-id-marker"))
            .add("Prefix", encoding.apply(parameter("prefix")))
            .addIfPresent("Delimiter", call.request().parameter("delimiter").map(encoding))
            .addIfPresent("EncodingType", call.request().parameter("encoding-type"))
            .add("MaxUploads", max)
            .add("IsTruncated", page.size() > max);
    if (page.size() > max) {
      page.pollLastEntry();
      xml.add("NextKeyMarker", encoding.apply(page.lastKey().key()))
          .add("NextUploadIdMarker", page.lastKey().id());
    }
    page.forEach(
        (at, initiated) -> {
          if (!at.id().isEmpty()) {
            xml.open("Upload").add("Key", encoding.apply(at.key())).add("UploadId", at.id());
            addUsers(xml).add("Initiated", Timestamps.forXml(initiated)).close();
          }
        });
    page.keySet().stream()
        .filter(at -> at.id().isEmpty())
        .forEach(at -> xml.open("CommonPrefixes").add("Prefix", encoding.apply(at.key())).close());
    call.response().sendXml(xml);
  }

  private NavigableMap<Position, Instant> firstUploads(int count) {
    String prefix = parameter("prefix");
    String delimiter = parameter("delimiter");
    // Without an id, the listing starts after all uploads of the marker's key.
    Position marker =
        new Position(
            parameter("key-marker"),
            parameter("upload-id-marker").isEmpty() ? "~" : parameter("upload-id-marker"));
    NavigableMap<Position, Instant> first = new TreeMap<>(Position.ORDER);
    new UploadDirectory(call.bucket())
        .list()
        .filter(upload -> upload.manifest().key().startsWith(prefix))
        .forEach(
            upload -> {
              String key = upload.manifest().key();
              int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
              Position position =
                  at < 0
                      ? new Position(key, upload.id())
                      : new Position(key.substring(0, at + delimiter.length()), "");
              if (Position.ORDER.compare(position, marker) > 0) {
                first.put(position, upload.initiated());
              }
              if (first.size() > count) {
                first.pollLastEntry();
              }
            });
    return first;
  }

  void parts() throws IOException {
    MultipartUpload upload = MultipartOperations.uploadOf(call);
    int max = S3Call.pageSize(call.request().numberParameter("max-parts"));
    int after =
        (int)
            Math.min(
                call.request().numberParameter("part-number-marker").orElse(0),
                MultipartUpload.MAX_PARTS);
    List<UploadedPart> found = upload.parts(after, max + 1);
    List<UploadedPart> page = found.subList(0, Math.min(max, found.size()));
    XmlWriter xml =
        addUsers(XmlWriter.of("ListPartsResult"))
            .add("Bucket", call.request().bucket())
            .add("Key", call.request().key())
            .add("UploadId", upload.id())
            .addIfPresent("ChecksumAlgorithm", upload.manifest().algorithm())
            .addIfPresent(
                "ChecksumType",
                upload.manifest().algorithm().map(_ -> upload.manifest().checksumType()))
            .add("PartNumberMarker", after)
            .add("NextPartNumberMarker", page.isEmpty() ? after : page.getLast().number())
            .add("MaxParts", max)
            .add("IsTruncated", found.size() > max);
    for (UploadedPart part : page) {
      xml.open("Part")
          .add("PartNumber", part.number())
          .add("LastModified", Timestamps.forXml(Timestamps.of(part.record().ctime())))
          .add("ETag", '"' + part.content().md5() + '"')
          .add("Size", part.content().sizeBytes());
      S3Call.addChecksum(xml, part.content().checksum()).close();
    }
    call.response().sendXml(xml);
  }
}
