package io.troupe.s3.operations;

import io.troupe.actors.fs.Attributes;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.Tags;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.ObjectReader;
import java.io.IOException;

/** The tags and the ACL of a bucket or an object. */
record AttributeOperations(S3Call call) {
  private boolean isForBucket() {
    return call.request().key().isEmpty();
  }

  private Attributes target(Bucket bucket) {
    return isForBucket()
        ? bucket.attributes()
        : new ObjectReader(bucket)
            .stat(call.request().key())
            .orElseThrow(ObjectReader::missing)
            .attributes();
  }

  void getTags() throws IOException {
    Bucket bucket = call.bucket();
    Tags tags = bucket.tags(target(bucket));
    if (isForBucket() && tags.values().isEmpty()) {
      throw S3Error.NO_SUCH_TAG_SET.because("the bucket has no tags");
    }
    call.response().sendXml(tags.toXml());
  }

  void putTags() throws IOException {
    Bucket bucket = call.bucket();
    Tags tags =
        Tags.of(call.xml("Tagging"), isForBucket() ? Tags.MAX_PER_BUCKET : Tags.MAX_PER_OBJECT);
    bucket.setTags(target(bucket), tags);
    call.response().sendEmpty(200);
  }

  void deleteTags() throws IOException {
    Bucket bucket = call.bucket();
    bucket.setTags(target(bucket), Tags.NONE);
    call.response().sendEmpty(204);
  }

  /** S3's ACLs grant nothing here, so every ACL reads as private. */
  void getAcl() throws IOException {
    int owner = target(call.bucket()).uid();
    String id = Integer.toUnsignedString(owner);
    call.response()
        .sendXml(
            S3Call.addUser(XmlWriter.of("AccessControlPolicy"), "Owner", owner)
                .open("AccessControlList")
                .open("Grant")
                .open(
                    "Grantee",
                    "xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"CanonicalUser\"")
                .add("ID", id)
                .add("DisplayName", id)
                .close()
                .add("Permission", "FULL_CONTROL"));
  }

  void putAcl() throws IOException {
    target(call.bucket());
    if (call.document(ChecksumClaim.of(call.request())).length > 0) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Troupe uses the permissions of files; change them through a mount");
    }
    call.response().sendEmpty(200);
  }
}
