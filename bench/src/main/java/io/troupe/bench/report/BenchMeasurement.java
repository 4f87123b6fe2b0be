package io.troupe.bench.report;

/**
 * One value that a pass has measured.
 *
 * @param name distinguishes the values of a pass; empty if there is only one
 */
public record BenchMeasurement(String name, MeasurementUnit unit, double value) {}
