package io.troupe.bench.stream;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.MeasurementUnit;
import java.time.Duration;
import java.util.List;

/** A transport under benchmark, which sends payloads to a server and fetches them from it. */
interface BenchTransport {
  /** The direction of the payload. A short request or reply goes the other way. */
  enum Kind {
    WRITE,
    READ
  }

  /** The number of 1 MiB requests in flight, which fills a stream's window. */
  int WINDOW = 6;

  int MAX_REQUESTS = 200_000;

  /** Sends a request. Its payload contains the number, which the receiver verifies. */
  void send(Kind kind, int bytes, long number) throws Exception;

  /** Waits until the oldest request is answered. */
  void receive() throws Exception;

  static List<BenchMeasurement> latency(
      BenchTransport transport, Kind kind, int bytes, Duration limit) throws Exception {
    BenchPassTimer watch = new BenchPassTimer(MAX_REQUESTS, limit);
    while (watch.shouldContinue()) {
      watch.start();
      transport.send(kind, bytes, watch.count());
      transport.receive();
      watch.stop();
    }
    return List.of(
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)),
        new BenchMeasurement("p99", MeasurementUnit.MICROSECONDS, watch.microsAt(0.99)));
  }

  static List<BenchMeasurement> throughput(
      BenchTransport transport, Kind kind, int bytes, Duration limit) throws Exception {
    long startNanos = System.nanoTime();
    long end = startNanos + limit.toNanos();
    int sent = 0;
    int received = 0;
    while (sent == 0 || (sent < MAX_REQUESTS && System.nanoTime() < end)) {
      if (sent - received == WINDOW) {
        transport.receive();
        received++;
      }
      transport.send(kind, bytes, sent++);
    }
    for (; received < sent; received++) {
      transport.receive();
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return List.of(
        new BenchMeasurement(
            "", MeasurementUnit.MEBIBYTES, (double) sent * bytes / (1 << 20) / seconds));
  }
}
