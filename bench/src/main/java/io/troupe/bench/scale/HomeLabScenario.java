package io.troupe.bench.scale;

import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;

/**
 * Fills random labs of four machines with one to three unequal disks each, adds two disks to one
 * machine, and fills them again.
 */
final class HomeLabScenario {
  private static final long TB = 1_000_000_000_000L;
  private static final int[] DISK_SIZES_TB = {2, 4, 4, 8, 8, 12, 16, 20};
  private static final int HOSTS = 4;
  private static final int FILES_PER_LAB = 10_000;

  private final DoubleSummaryStatistics dfRatios = new DoubleSummaryStatistics();
  private final DoubleSummaryStatistics utilization = new DoubleSummaryStatistics();
  private final DoubleSummaryStatistics extendedUtilization = new DoubleSummaryStatistics();
  private int sharingLabs;

  private HomeLabScenario() {}

  /** Returns the figures by name. */
  static Map<String, Double> measure(int labs) {
    HomeLabScenario scenario = new HomeLabScenario();
    for (int lab = 0; lab < labs; lab++) {
      scenario.run(new Random(lab * 7919L + 13));
    }
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("labs with two copies on a host", (double) scenario.sharingLabs);
    figures.put("lowest df / what fits", scenario.dfRatios.getMin());
    figures.put("highest df / what fits", scenario.dfRatios.getMax());
    figures.put("lowest stored / optimum", scenario.utilization.getMin());
    figures.put("mean stored / optimum", scenario.utilization.getAverage());
    figures.put("lowest stored / optimum after extension", scenario.extendedUtilization.getMin());
    figures.put("mean stored / optimum after extension", scenario.extendedUtilization.getAverage());
    return figures;
  }

  private void run(Random random) {
    SimulatedCluster lab = new SimulatedCluster(random);
    for (int host = 0; host < HOSTS; host++) {
      for (int disks = 1 + random.nextInt(3); disks > 0; disks--) {
        lab.addDisk(host, DISK_SIZES_TB[random.nextInt(DISK_SIZES_TB.length)] * TB);
      }
    }
    lab.createVolume();
    long fileBytes = lab.optimumBytes() / FILES_PER_LAB;
    long dfWhenEmpty = lab.dfBytes();
    long firstHalf = lab.fill(lab.optimumBytes() / 2, fileBytes);
    long stored = firstHalf + fillUp(lab, fileBytes);
    dfRatios.accept((double) dfWhenEmpty / stored);
    utilization.accept((double) stored / lab.optimumBytes());

    lab.addDisk(HOSTS - 1, 20 * TB);
    lab.addDisk(HOSTS - 1, 20 * TB);
    lab.settle();
    stored += fillUp(lab, fileBytes);
    extendedUtilization.accept((double) stored / lab.optimumBytes());
    sharingLabs += lab.hasSharedAHost() ? 1 : 0;
  }

  /** Writes until ENOSPC, and compares the amount with what {@code df} showed before. */
  private long fillUp(SimulatedCluster lab, long fileBytes) {
    long shown = lab.dfBytes();
    long written = lab.fill(Long.MAX_VALUE, fileBytes);
    dfRatios.accept((double) Math.max(shown, fileBytes) / Math.max(written, fileBytes));
    return written;
  }
}
