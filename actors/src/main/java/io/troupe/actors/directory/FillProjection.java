package io.troupe.actors.directory;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Fills disks step by step as the default placement would, until no new file fits. Files go to
 * stores in proportion to the free space of their fullest disks. Shards go to as many hosts as
 * possible, in proportion to free space. Disks are array indices. Pure; for one use.
 */
final class FillProjection {
  /** A step takes at most this part of a disk. */
  private static final double STEP = 1.0 / 64;

  /** A disk is full with this part left, so that similar disks end in the same step. */
  private static final double REMAINDER = 1.0 / 1024;

  /** The disks of each host of a site, and the number of copies or shards that belong there. */
  record Site(List<int[]> hosts, int pieces) {}

  /**
   * Where the shards of coded data go.
   *
   * @param dataPieces how many of the pieces add up to the data's size
   * @param hostLimit the most pieces on one host
   */
  record Spread(List<Site> sites, int dataPieces, int hostLimit) {}

  private final double[] initial;
  private final double[] free;

  /** The bytes that each disk takes for one byte of file data in the current step. */
  private final double[] rates;

  FillProjection(double[] space) {
    initial = space;
    free = space.clone();
    rates = new double[space.length];
  }

  /**
   * Returns the file data that fits. Data that cannot be spread stays in its store.
   *
   * @param stores the disks of each replica set, or single disks
   * @param width the number of stores that a file needs
   */
  long fill(List<int[]> stores, int width, Optional<Spread> spread) {
    double stored = 0;
    while (!stores.isEmpty()) {
      double[] room = stores.stream().mapToDouble(this::leastFree).toArray();
      if (positive(room) < Math.min(width, stores.size())) {
        break;
      }
      Arrays.fill(rates, 0);
      if (spread.isEmpty() || !trySpread(spread.get())) {

        keepInStores(stores, room, Math.min(width, stores.size()));
      }
      stored += step();
    }
    // Coded data fills whole stripes.
    int unit = spread.map(Spread::dataPieces).orElse(1);
    return Math.round(stored) / unit * unit;
  }

  private double leastFree(int[] disks) {
    double least = Double.MAX_VALUE;
    for (int disk : disks) {
      least = Math.min(least, free[disk]);
    }
    return least;
  }

  private void keepInStores(List<int[]> stores, double[] room, int width) {
    Arrays.fill(rates, 0);
    double[] shares = shares(room, width);
    for (int i = 0; i < shares.length; i++) {
      for (int disk : stores.get(i)) {
        rates[disk] += shares[i] / width;
      }
    }
  }

  private boolean trySpread(Spread spread) {
    for (Site site : spread.sites()) {
      List<double[]> hosts =
          site.hosts().stream()
              .map(disks -> Arrays.stream(disks).mapToDouble(d -> free[d]).toArray())
              .toList();
      double[] pieces = new double[hosts.size()];
      int left = site.pieces();
      for (int round = 0; left > 0; round++) {
        int taken = round;
        double[] room =
            hosts.stream()
                .mapToDouble(disks -> positive(disks) > taken ? Arrays.stream(disks).sum() : 0)
                .toArray();
        int placed = Math.min(left, positive(room));
        if (placed == 0 || round == spread.hostLimit()) {
          return false;
        }
        double[] shares = shares(room, placed);
        Arrays.setAll(pieces, host -> pieces[host] + shares[host]);
        left -= placed;
      }
      for (int host = 0; host < pieces.length; host++) {
        double[] shares = shares(hosts.get(host), pieces[host]);
        for (int i = 0; i < shares.length; i++) {
          rates[site.hosts().get(host)[i]] += shares[i] / spread.dataPieces();
        }
      }
    }
    return true;
  }

  /** Writes at the current rates, and returns the amount of file data. */
  private double step() {
    double bytes = Double.MAX_VALUE;
    for (int disk = 0; disk < free.length; disk++) {
      if (rates[disk] > 0) {
        bytes = Math.min(bytes, Math.min(free[disk], initial[disk] * STEP) / rates[disk]);
      }
    }
    for (int disk = 0; disk < free.length; disk++) {
      double left = free[disk] - bytes * rates[disk];
      free[disk] = left > initial[disk] * REMAINDER ? left : 0;
    }
    return bytes;
  }

  /** Divides pieces in proportion to weights, with at most one piece for each. */
  private static double[] shares(double[] weights, double pieces) {
    double[] shares = new double[weights.length];
    double[] open = weights.clone();
    for (double left = pieces; left > 0; left--) {
      int largest = 0;
      double sum = 0;
      for (int i = 0; i < open.length; i++) {
        sum += open[i];
        largest = open[i] > open[largest] ? i : largest;
      }
      if (open[largest] * left <= sum) {
        for (int i = 0; i < open.length && sum > 0; i++) {
          shares[i] += left * open[i] / sum;
        }
        break;
      }
      shares[largest] = 1;
      open[largest] = 0;
    }
    return shares;
  }

  private static int positive(double[] values) {
    int count = 0;
    for (double value : values) {
      count += value > 0 ? 1 : 0;
    }
    return count;
  }
}
