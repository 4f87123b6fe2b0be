package io.troupe.s3.operations;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.Conditions;
import io.troupe.s3.protocol.ObjectHeaders;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.S3Response;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.UriEncoding;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.ObjectMetadata;
import io.troupe.s3.store.ObjectReader;
import io.troupe.s3.store.OpenObject;
import io.troupe.s3.store.PartTable;
import io.troupe.s3.store.RangeReader;
import io.troupe.s3.store.StoredObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/** GetObject, HeadObject and GetObjectAttributes. */
record ObjectReads(S3Call call) {
  /** The bytes that a request selects, and their checksum if it is known. */
  private record Selection(ByteRange range, boolean isPartial, Optional<Checksum> checksum) {}

  void get() throws IOException {
    ObjectReader reader = new ObjectReader(call.bucket());
    String key = call.request().key();
    try (OpenObject open = wantsAll() ? reader.openWhole(key) : reader.open(key)) {
      Optional<Selection> selected = select(reader, open.object());
      if (selected.isEmpty()) {
        call.response().sendEmpty(304);
        return;
      }
      try (RangeReader in = open.read(selected.get().range())) {
        ByteBuffer bytes = in.nextBuffer(); // an error here still gets its status
        start(selected.get());
        for (; !in.isAtEnd(); bytes = in.nextBuffer()) {
          call.response().write(bytes, false);
        }
        call.response().write(bytes, true);
      }
    }
  }

  /** A request for a part, or one with a condition, reads only what it sends. */
  private boolean wantsAll() {
    S3Request request = call.request();
    return request.header("range").isEmpty()
        && request.parameter("partNumber").isEmpty()
        && request.headers().keySet().stream().noneMatch(name -> name.startsWith("if-"));
  }

  void head() throws IOException {
    ObjectReader reader = new ObjectReader(call.bucket());
    StoredObject object = reader.stat(call.request().key()).orElseThrow(ObjectReader::missing);
    Optional<Selection> selected = select(reader, object);
    if (selected.isEmpty()) {
      call.response().sendEmpty(304);
    } else {
      // GET omits this header, to save a request to the MRC.
      int tags = reader.bucket().tags(object.attributes()).values().size();
      if (tags > 0) {
        call.response().header("x-amz-tagging-count", tags);
      }
      start(selected.get());
      call.response().write(ByteBuffer.allocate(0), true);
    }
  }

  private void start(Selection selection) {
    call.response()
        .start(selection.isPartial() ? 206 : 200, OptionalLong.of(selection.range().length()));
  }

  /** Sets the headers of the response; empty if the client's copy is current. */
  private Optional<Selection> select(ObjectReader reader, StoredObject object) {
    S3Response response = call.response();
    ObjectMetadata metadata = object.metadata();
    response
        .header("ETag", metadata.quotedEtag())
        .header("Last-Modified", Timestamps.forHeader(object.lastModified()));
    if (!Conditions.of(call.request(), "").isModified(metadata.etag(), object.lastModified())) {
      return Optional.empty();
    }
    addStoredHeaders(metadata);
    Selection selection =
        call.request().parameter("partNumber").isPresent() ? part(reader, object) : range(object);
    if (selection.isPartial()) {
      response.header("Content-Range", selection.range().contentRange(object.sizeBytes()));
    }
    if (call.request()
        .header("x-amz-checksum-mode")
        .filter("ENABLED"::equalsIgnoreCase)
        .isPresent()) {
      call.sendChecksum(selection.checksum());
      selection
          .checksum()
          .flatMap(_ -> metadata.checksum())
          .ifPresent(c -> response.header("x-amz-checksum-type", c.type()));
    }
    return Optional.of(selection);
  }

  private void addStoredHeaders(ObjectMetadata metadata) {
    S3Response response = call.response();
    response.header("Accept-Ranges", "bytes").header("content-type", "binary/octet-stream");
    metadata.headers().forEach(response::header);
    for (String name : ObjectHeaders.STANDARD) {
      Optional<String> override =
          call.request().parameter("response-" + name).map(UriEncoding::toByteString);
      if (override.filter(value -> !S3Request.isValidHeader(name, value)).isPresent()) {
        throw S3Error.INVALID_ARGUMENT.because("response-" + name + " has a control character");
      }
      override.ifPresent(value -> response.header(name, value));
    }
  }

  private static Selection whole(StoredObject object) {
    return new Selection(new ByteRange(0, object.sizeBytes()), false, object.metadata().checksum());
  }

  private Selection range(StoredObject object) {
    Predicate<String> isCurrent =
        validator ->
            validator.equals(object.metadata().quotedEtag())
                || validator.equals(Timestamps.forHeader(object.lastModified()));
    return call.request()
        .header("range")
        .filter(_ -> call.request().header("if-range").map(isCurrent::test).orElse(true))
        .flatMap(header -> ByteRange.parse(header, object.sizeBytes()))
        .map(range -> new Selection(range, true, Optional.empty()))
        .orElse(whole(object));
  }

  private Selection part(ObjectReader reader, StoredObject object) {
    long number = call.request().numberParameter("partNumber").orElseThrow();
    if (call.request().header("range").isPresent()) {
      throw S3Error.INVALID_REQUEST.because(
          "a request can have a range or a part number, but not both");
    }
    Optional<List<PartTable.Part>> parts = reader.parts(object).map(PartTable::parts);
    if (number < 1 || number > parts.map(List::size).orElse(1)) {
      throw S3Error.INVALID_PART.because("the object has no part with this number");
    }
    parts.ifPresent(all -> call.response().header("x-amz-mp-parts-count", all.size()));
    PartTable.Part part =
        parts
            .map(all -> all.get((int) number - 1))
            .orElse(new PartTable.Part(whole(object).range(), whole(object).checksum()));
    return new Selection(part.range(), part.range().length() > 0, part.checksum());
  }

  void attributes() throws IOException {
    ObjectReader reader = new ObjectReader(call.bucket());
    StoredObject object = reader.stat(call.request().key()).orElseThrow(ObjectReader::missing);
    List<String> wanted =
        List.of(call.request().header("x-amz-object-attributes").orElse("").split(" *, *", -1));
    XmlWriter xml = XmlWriter.of("GetObjectAttributesResponse");
    Map.of(
            "ETag",
            object.metadata().etag(),
            "StorageClass",
            "STANDARD",
            "ObjectSize",
            object.sizeBytes())
        .forEach(
            (name, value) ->
                xml.addIfPresent(name, Optional.of(value).filter(_ -> wanted.contains(name))));
    Optional<Checksum> checksum =
        object.metadata().checksum().filter(_ -> wanted.contains("Checksum"));
    checksum.ifPresent(
        c ->
            S3Call.addChecksum(xml.open("Checksum"), checksum)
                .add("ChecksumType", c.type())
                .close());
    if (wanted.contains("ObjectParts")) {
      reader.parts(object).ifPresent(table -> addParts(xml, table.parts()));
    }
    call.response()
        .header("Last-Modified", Timestamps.forHeader(object.lastModified()))
        .sendXml(xml);
  }

  private void addParts(XmlWriter xml, List<PartTable.Part> parts) {
    int max = S3Call.pageSize(call.request().numberHeader("x-amz-max-parts"));
    int after =
        (int)
            Math.min(
                call.request().numberHeader("x-amz-part-number-marker").orElse(0), parts.size());
    int last = Math.min(parts.size(), after + max);
    xml.open("ObjectParts")
        .add("PartsCount", parts.size())
        .add("PartNumberMarker", after)
        .add("NextPartNumberMarker", last)
        .add("MaxParts", max)
        .add("IsTruncated", last < parts.size());
    for (int i = after; i < last; i++) {
      xml.open("Part").add("PartNumber", i + 1).add("Size", parts.get(i).range().length());
      S3Call.addChecksum(xml, parts.get(i).checksum()).close();
    }
    xml.close();
  }
}
