package io.troupe.bench.s3;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Lists pages at random places of a bucket whose keys are all in one directory. */
record ListingWorkload(S3Client s3, String bucket, int keys, Random random) {
  private static final int PAGE_KEYS = 1_000;
  private static final int PAGES = 30;

  /** Creates empty files through a mount, in another order than that of their names. */
  static ListingWorkload create(S3Client s3, Path mount, String bucket, int keys)
      throws IOException {
    Path directory = Files.createDirectory(mount.resolve(bucket));
    for (int first = 0; first < PAGE_KEYS; first++) {
      for (int i = first; i < keys; i += PAGE_KEYS) {
        Files.createFile(directory.resolve(key(i)));
      }
    }
    return new ListingWorkload(s3, bucket, keys, new Random(keys));
  }

  private static String key(int number) {
    return "key-" + (1_000_000_000 + number);
  }

  List<BenchMeasurement> run() {
    BenchPassTimer timer = new BenchPassTimer(PAGES, Duration.ofMinutes(1));
    while (timer.shouldContinue()) {
      int after = random.nextInt(keys - PAGE_KEYS);
      timer.start();
      List<S3Object> page =
          s3.listObjectsV2(r -> r.bucket(bucket).startAfter(key(after))).contents();
      timer.stop();
      DataMismatchException.throwUnless(
          page.stream()
              .map(S3Object::key)
              .toList()
              .equals(
                  IntStream.rangeClosed(after + 1, after + PAGE_KEYS)
                      .mapToObj(ListingWorkload::key)
                      .toList()),
          "the page after " + key(after) + " is wrong");
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.MILLISECONDS, timer.microsAt(0.5) / 1e3));
  }
}
