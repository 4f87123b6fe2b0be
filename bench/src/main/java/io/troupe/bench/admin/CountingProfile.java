package io.troupe.bench.admin;

import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordingFile;

/**
 * Profiles processes with JFR, and finds the samples that count load. JFR samples only Java code,
 * so their share of all processor time is smaller.
 */
record CountingProfile(Path directory, List<BenchNodeProcess> processes) {
  private static final int MIN_SAMPLES = 500;

  /** Everything that these classes call is counting. */
  private static final Pattern COUNTERS =
      Pattern.compile(
          "io\\.troupe\\..*\\.(RecentLoads|RecentNodeActivity|OperationStats|MountActivity|ClientActivityReporter)\\b.*");

  /** These classes pass requests and replies on, so only their own time is counting. */
  private static final Pattern WRAPPERS =
      Pattern.compile(
          "io\\.troupe\\.(actors\\.metrics\\..*|.*\\.(MetadataOperationMeter|ClientIoMeter)\\b.*)");

  static CountingProfile start(Path directory, List<BenchNodeProcess> processes)
      throws IOException, InterruptedException {
    CountingProfile profile = new CountingProfile(directory, processes);
    for (BenchNodeProcess process : processes) {
      profile.jcmd(
          process,
          "JFR.start name=counting settings=none +jdk.ExecutionSample#enabled=true +jdk.ExecutionSample#period=5ms");
    }
    return profile;
  }

  private void jcmd(BenchNodeProcess process, String command)
      throws IOException, InterruptedException {
    TimedProcess.run(
        directory,
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
            Long.toString(process.pid()),
            command));
  }

  /**
   * Prints the share of each process, and returns the highest in percent. Nearly idle processes
   * count only in the sum.
   */
  double stop() throws IOException, InterruptedException {
    long all = 0;
    long counting = 0;
    double highest = 0;
    for (BenchNodeProcess process : processes) {
      Path file = directory.resolve(process.name() + ".jfr").toAbsolutePath();
      jcmd(process, "JFR.stop name=counting filename=\"" + file + "\"");
      List<RecordedEvent> samples = RecordingFile.readAllEvents(file);
      long found = samples.stream().filter(CountingProfile::isCounting).count();
      System.out.printf(
          "%-12s %6d samples, %5d of them counting%n", process.name(), samples.size(), found);
      all += samples.size();
      counting += found;
      if (samples.size() >= MIN_SAMPLES) {
        highest = Math.max(highest, (double) found / samples.size());
      }
    }
    DataMismatchException.throwUnless(all > 0, "JFR has taken no samples");
    return 100 * Math.max(highest, (double) counting / all);
  }

  private static boolean isCounting(RecordedEvent sample) {
    List<String> classes =
        sample.getStackTrace().getFrames().stream()
            .map(RecordedFrame::getMethod)
            .map(method -> method.getType().getName())
            .toList();
    return classes.stream().anyMatch(COUNTERS.asMatchPredicate())
        || classes.stream()
            .filter(name -> !name.startsWith("java.") && !name.startsWith("jdk."))
            .limit(1)
            .anyMatch(WRAPPERS.asMatchPredicate());
  }
}
