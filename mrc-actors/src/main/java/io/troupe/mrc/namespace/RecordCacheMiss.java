package io.troupe.mrc.namespace;

/** Aborts an operation whose records are not in memory. It is expected, and has no stack trace. */
public final class RecordCacheMiss extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Runnable load;

  public RecordCacheMiss(Runnable load) {
    super("the records are not in memory", null, false, false);
    this.load = load;
  }

  /** Reads the records into the store's cache. It blocks, and may run on any thread. */
  public void load() {
    load.run();
  }
}
