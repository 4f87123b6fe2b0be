package io.troupe.s3.store;

import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import java.util.regex.Pattern;

/** The extended attributes that hold S3's state; docs/internals/s3.md has their formats. */
final class Xattrs {
  /** {@link ObjectMetadata}. */
  static final Name OBJECT = Name.of("user.troupe.s3");

  /** A {@link PartTable}. */
  static final Name PARTS = Name.of("user.troupe.s3.parts");

  static final Name TAGS = Name.of("user.troupe.s3.tags");
  static final Name CORS = Name.of("user.troupe.s3.cors");

  /** An {@link UploadManifest}. */
  static final Name UPLOAD = Name.of("user.troupe.s3.upload");

  static final Name STRIDE = Name.of("user.troupe.s3.stride");

  /** An {@link UploadedPart}. */
  static final Name PART = Name.of("user.troupe.s3.part");

  static final int MAX_VALUE_BYTES = 64 << 10;

  private Xattrs() {}

  /** The empty mark of {@link DirectoryKind#IMPLICIT}, which a chmod or chown invalidates. */
  static Name implicit(Attributes directory) {
    return Name.of(
        markPrefix(directory)
            + Integer.toUnsignedString(directory.uid())
            + "."
            + Integer.toUnsignedString(directory.gid()));
  }

  /**
   * Whether a name is that mark. A key sees the ids of other users as 65534, and cannot compare
   * them.
   */
  static boolean isImplicit(Name name, Attributes directory, int keyUid, int keyGid) {
    return name.toString()
        .matches(
            Pattern.quote(markPrefix(directory))
                + idPattern(directory.uid(), keyUid)
                + "\\."
                + idPattern(directory.gid(), keyGid));
  }

  private static String markPrefix(Attributes directory) {
    return "user.troupe.s3.implicit."
        + Integer.toOctalString(directory.mode() & FileType.PERMISSION_MASK)
        + ".";
  }

  private static String idPattern(int seen, int own) {
    return seen == UidGidMap.NOBODY && seen != own
        ? "(?!(0|" + Integer.toUnsignedString(own) + ")\\b)[0-9]+"
        : "(" + UidGidMap.NOBODY + "|" + Integer.toUnsignedString(seen) + ")";
  }
}
