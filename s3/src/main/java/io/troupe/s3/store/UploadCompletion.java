package io.troupe.s3.store;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Turns an upload into an object. If the data file has exactly the listed parts and nothing else
 * can write to it, it becomes the object. Otherwise the parts are copied into a new file.
 */
public record UploadCompletion(ObjectWriter writer, String uploadId, CompletionRequest request) {
  private UserVolume volume() {
    return writer.bucket().volume();
  }

  /** Completes the upload. A retry succeeds for as long as the key has the upload's object. */
  public StoredObject run() throws IOException {
    Optional<MultipartUpload> upload =
        new UploadDirectory(writer.bucket()).find(uploadId, writer.key().text());
    Optional<StoredObject> earlier = alreadyCompleted();
    StoredObject object;
    try {
      object =
          earlier.isPresent()
              ? earlier.get()
              : complete(upload.orElseThrow(MultipartUpload::missing));
    } catch (S3Exception | FsException e) {
      // An earlier attempt may have finished meanwhile, and removed the parts.
      object = alreadyCompleted().orElseThrow(() -> e);
    }
    upload.ifPresent(MultipartUpload::remove);
    return object;
  }

  private Optional<StoredObject> alreadyCompleted() {
    try {
      return new ObjectReader(writer.bucket())
          .stat(writer.key().text())
          .filter(object -> object.metadata().upload().equals(Optional.of(uploadId)))
          .filter(object -> request.etag().equals(Optional.of(object.metadata().etag())));
    } catch (FsException e) {
      if (e.errno() != Errno.EACCES) {
        throw e;
      }
      return Optional.empty(); // the user could read an object of its own
    }
  }

  private StoredObject complete(MultipartUpload upload) throws IOException {
    MultipartUpload.Sealed files = upload.seal();
    List<UploadedPart> parts =
        upload.read(
            files.records(), request.parts().stream().map(CompletionRequest.Part::number).toList());
    List<ContentDigest> contents = parts.stream().map(UploadedPart::content).toList();
    Optional<Checksum> checksum = request.verify(upload.manifest(), contents);
    ObjectMetadata metadata =
        new ObjectMetadata(
            request.etag().orElseThrow(),
            checksum,
            Optional.of(uploadId),
            upload.manifest().headers());
    PartTable table = PartTable.of(contents);
    if (isInPlace(files, parts, table) && isWhole(files.data().orElseThrow())) {
      try {
        return publish(files.data().orElseThrow().inode(), table, metadata, upload);
      } catch (FsException e) {
        if (e.errno() != Errno.EXDEV) { // a directory of the key has got a quota since
          throw e;
        }
      }
    }
    try (OpenFile joined = ObjectWriter.stage(writer.bucket(), writer.key())) {
      for (int i = 0; i < parts.size(); i++) {
        copy(parts.get(i), files, joined, table.parts().get(i).range());
      }
      joined.sync();
      return publish(joined.inode(), table, metadata, upload);
    }
  }

  /** A part that is in place has finished writing, so equal counts rule out all other writers. */
  private static boolean isInPlace(
      MultipartUpload.Sealed files, List<UploadedPart> parts, PartTable table) {
    return files.slots() == parts.size()
        && files.data().filter(data -> data.nlink() == 1).isPresent()
        && IntStream.range(0, parts.size())
            .allMatch(
                i ->
                    parts
                        .get(i)
                        .offset()
                        .equals(Optional.of(table.parts().get(i).range().offset())));
  }

  /** A hole is lost data, or zeros that a restore has skipped. Only the copy can tell which. */
  private boolean isWhole(Attributes data) {
    try (OpenFile file =
        volume().open(data.inode(), PermissionBits.WRITE).orElseThrow(MultipartUpload::missing)) {
      return !file.hasHoles();
    }
  }

  private void copy(UploadedPart part, MultipartUpload.Sealed files, OpenFile to, ByteRange range)
      throws IOException {
    Optional<Attributes> source =
        part.offset().isPresent() ? files.data() : Optional.of(part.record());
    try (OpenFile from =
            source
                .flatMap(a -> volume().open(a.inode(), PermissionBits.READ))
                .orElseThrow(
                    () ->
                        S3Error.INVALID_PART.because(
                            "part " + part.number() + " was replaced meanwhile"));
        RangeReader in = from.read(new ByteRange(part.offset().orElse(0L), range.length()))) {
      DigestingStream content =
          new DigestingStream(in, OptionalLong.of(range.length()), Optional.empty(), _ -> {});
      to.write(content, content.length(), range.offset());
      if (!content.finish().md5().equals(part.content().md5())) {
        throw S3Error.INVALID_PART.because(
            "the stored part " + part.number() + " is damaged; upload it again");
      }
    }
  }

  private StoredObject publish(
      long inode, PartTable table, ObjectMetadata metadata, MultipartUpload upload) {
    volume().setXattr(inode, Xattrs.PARTS, table.encode(metadata.checksum().isPresent()));
    ByteRange last = table.parts().getLast().range();
    return writer.publish(inode, last.offset() + last.length(), metadata, upload.manifest().tags());
  }
}
