package io.troupe.bench.codes;

import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.StampedFiles;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Measures sequential I/O on a coded volume, against three copies and with a dead OSD. */
final class CodedThroughputWorkload {
  private static final int ROUNDS = 3;
  private static final int WARM_UP_DIVISOR = 4;
  private static final String COPIES = "copies";

  private CodedThroughputWorkload() {}

  /** The volumes take turns. Coding and deletion end before the next measurement begins. */
  static void againstCopies(CodedVolume volume, int mib, TargetResults results)
      throws IOException, InterruptedException {
    volume.cluster().run("mkvol", COPIES, "--replicas", "3");
    Path copiesMount = volume.cluster().mountTemporarily(COPIES).path();
    List<Double> copyWrites = new ArrayList<>();
    List<Double> copyReads = new ArrayList<>();
    List<Double> codedWrites = new ArrayList<>();
    List<Double> codedReads = new ArrayList<>();
    for (int round = 0; round <= ROUNDS; round++) {
      int size = round == 0 ? Math.ceilDiv(mib, WARM_UP_DIVISOR) : mib;
      StampedFiles copies = new StampedFiles(copiesMount, round, size);
      copyWrites.add(copies.write());
      volume.awaitRest();
      copyReads.add(volume.readCold(copies));
      // The files stay: their deletion would disturb the next measurement, at a time that depends
      // on the MRC.
      long codedBefore = volume.client().state().codedBytes();
      StampedFiles coded = volume.files(round, size);
      codedWrites.add(coded.write());
      System.out.printf(
          "  round %d: %d of %d MiB were coded during the write%n",
          round, (volume.client().state().codedBytes() - codedBefore) / StampedFiles.MIB, size);
      volume.codeAll(codedBefore + coded.bytes());
      codedReads.add(volume.readCold(coded));
    }
    results.medians(
        "sequential write with " + volume.code() + ", against three copies",
        withoutWarmUp(codedWrites),
        withoutWarmUp(copyWrites),
        0.7,
        1.0);
    results.medians(
        "sequential read with " + volume.code() + ", against three copies",
        withoutWarmUp(codedReads),
        withoutWarmUp(copyReads),
        0.7,
        1.0);
  }

  static void degraded(CodedVolume volume, int mib, TargetResults results)
      throws IOException, InterruptedException {
    StampedFiles files = volume.files(0, mib);
    files.write();
    volume.codeAll(files.bytes());
    List<Double> healthy = readRepeatedly(volume, files);
    BenchNodeProcess dead = volume.killFullestOsd();
    List<Double> degraded = readRepeatedly(volume, files);
    long degradedBytes = volume.client().awaitDegraded().degradedBytes();
    System.out.printf(
        "  without %s, %d of %d MiB are degraded; the warm-up read ran at %.0f MiB/s%n",
        dead.name(), degradedBytes / StampedFiles.MIB, mib, degraded.getFirst());
    results.medians(
        "sequential read with " + volume.code() + " and one OSD dead, against healthy",
        withoutWarmUp(degraded),
        withoutWarmUp(healthy),
        0.3,
        0.6);
  }

  private static List<Double> readRepeatedly(CodedVolume volume, StampedFiles files)
      throws IOException, InterruptedException {
    List<Double> speeds = new ArrayList<>();
    for (int round = 0; round <= ROUNDS; round++) {
      speeds.add(volume.readCold(files));
    }
    return speeds;
  }

  private static List<Double> withoutWarmUp(List<Double> speeds) {
    return speeds.subList(1, speeds.size());
  }
}
