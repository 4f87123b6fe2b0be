package io.troupe.bench.engines;

/** A benchmark workload for storage engines. It runs in a process of its own. */
interface EngineWorkload {
  void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception;
}
