package io.troupe.s3;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.function.IntSupplier;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;

/** The gateway's metrics. */
final class S3Metrics {
  private final Counter requests;
  private final Histogram durations;
  private final Counter receivedBytes;
  private final Counter sentBytes;

  S3Metrics(PrometheusRegistry registry, IntSupplier activeKeys) {
    requests =
        Counter.builder()
            .name("troupe_s3_requests_total")
            .help("S3 requests that have ended.")
            .labelNames("operation", "status")
            .withoutExemplars()
            .register(registry);
    durations =
        Histogram.builder()
            .name("troupe_s3_request_seconds")
            .help("Duration of S3 requests, including their transfers.")
            .labelNames("operation")
            .classicOnly()
            .classicExponentialUpperBounds(0.001, 4, 10)
            .withoutExemplars()
            .register(registry);
    receivedBytes =
        counter(registry, "troupe_s3_received_bytes_total", "Bytes in the bodies of S3 requests.");
    sentBytes =
        counter(registry, "troupe_s3_sent_bytes_total", "Bytes in the bodies of S3 responses.");
    GaugeWithCallback.builder()
        .name("troupe_s3_active_keys")
        .help("Access keys for which the gateway has a connection to the cluster.")
        .callback(c -> c.call(activeKeys.getAsInt()))
        .register(registry);
  }

  private static Counter counter(PrometheusRegistry registry, String name, String help) {
    return Counter.builder().name(name).help(help).withoutExemplars().register(registry);
  }

  void record(String operation, int status, Request request, Response response) {
    requests.labelValues(operation, Integer.toString(status)).inc();
    durations
        .labelValues(operation)
        .observe((System.nanoTime() - request.getBeginNanoTime()) / 1e9);
    receivedBytes.inc(Math.max(0, Request.getContentBytesRead(request)));
    sentBytes.inc(Math.max(0, Response.getContentBytesWritten(response)));
  }
}
