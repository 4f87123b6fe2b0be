package io.troupe.bench.engines;

/** A benchmark workload for storage engines. It runs in a process of its own. */
interface Work {
  void run(Setup setup, Figures figures) throws Exception;
}
