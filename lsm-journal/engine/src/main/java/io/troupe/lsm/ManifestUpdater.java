package io.troupe.lsm;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.VersionEdit;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies version edits: appends each to the manifest, then publishes the new version. Thread-safe.
 */
final class ManifestUpdater implements Closeable {

  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  private final Object lock = new Object();
  private final LsmEngineContext core;
  private final AtomicLong nextFile;
  private ManifestLog manifest;

  ManifestUpdater(LsmEngineContext core, ManifestLog manifest, long nextFile) {
    this.core = core;
    this.manifest = manifest;
    this.nextFile = new AtomicLong(nextFile);
  }

  /** Returns the file number allocator. */
  AtomicLong nextFile() {
    return nextFile;
  }

  /** Publishes a version to readers. */
  interface VersionInstaller {
    void install(LsmTreeVersion version);
  }

  void edit(VersionEdit edit, VersionInstaller install) throws IOException {
    synchronized (lock) {
      LsmTreeVersion version = core.views().current().version().apply(edit);
      manifest.append(edit);
      install.install(version);
      if (manifest.isLong()) {
        rollManifest(version);
      }
    }
  }

  private void rollManifest(LsmTreeVersion version) throws IOException {
    long number = nextFile.getAndIncrement();
    LsmTreeVersion numbered =
        version.apply(new VersionEdit(List.of(), List.of(), List.of(), 0, 0, nextFile.get()));
    try {
      ManifestLog fresh = ManifestLog.create(core.disk(), numbered, number);
      manifest.close();
      manifest = fresh;
    } catch (NoSpaceException e) {
      LOG.info("not enough disk space to rewrite the manifest; keeping the current one");
    }
  }

  @Override
  public void close() throws IOException {
    synchronized (lock) {
      manifest.close();
    }
  }
}
