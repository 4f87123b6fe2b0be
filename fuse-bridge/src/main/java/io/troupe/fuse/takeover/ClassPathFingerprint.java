package io.troupe.fuse.takeover;

import java.io.File;
import java.util.List;
import java.util.stream.Stream;

/** A fingerprint of the class path on disk, which changes when Troupe is upgraded or removed. */
record ClassPathFingerprint(List<Long> modificationTimes, List<Long> sizesBytes) {
  static ClassPathFingerprint current() {
    List<File> files =
        Stream.of(System.getProperty("java.class.path").split(":", -1)).map(File::new).toList();
    return new ClassPathFingerprint(
        files.stream().map(File::lastModified).toList(), files.stream().map(File::length).toList());
  }

  boolean isUnchanged() {
    return equals(current());
  }
}
