package io.troupe.s3;

import io.troupe.actors.errors.FsException;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.UploadDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects with each key now and then, which renews its certificate, and expires its uploads. */
record KeyMaintenance(AccessKeyDirectory keys, KeyConnections connections, Duration uploadExpiry) {
  private static final Logger LOG = LoggerFactory.getLogger(KeyMaintenance.class);
  private static final int PAGE_BUCKETS = 1_000;

  void run() {
    try {
      keys.list().forEach(this::maintain);
    } catch (IOException e) {
      LOG.warn("event=s3-maintenance-failed cause=\"{}\"", e.getMessage());
    }
  }

  private void maintain(AccessKey key) {
    try (KeyConnections.Lease lease =
        connections.acquire(key, KeyConnections.Purpose.MAINTENANCE)) {
      List<Bucket> page = key.writes() ? lease.buckets().list("", "", PAGE_BUCKETS) : List.of();
      for (;
          !page.isEmpty();
          page = lease.buckets().list("", page.getLast().name(), PAGE_BUCKETS)) {
        page.forEach(this::expireUploads);
      }
    } catch (S3Exception | FsException e) {
      LOG.warn("key={} event=s3-maintenance-failed cause=\"{}\"", key, e.getMessage());
    }
    connections.closeIdle(S3Gateway.KEY_IDLE_LIMIT);
  }

  private void expireUploads(Bucket bucket) {
    try {
      int expired =
          new UploadDirectory(bucket)
              .abortIdleSince(bucket.volume().fs().clock().instant().minus(uploadExpiry));
      if (expired > 0) {
        LOG.info(
            "key={} bucket={} event=s3-uploads-expired count={}",
            bucket.volume().key(),
            bucket.name(),
            expired);
      }
    } catch (S3Exception | FsException e) {
      // Other users' buckets are often closed to this one.
      LOG.debug("bucket={} event=s3-uploads-not-expired", bucket.name(), e);
    }
  }
}
