package io.troupe.gateway.ports;

import io.troupe.actors.volume.MetadataDurability;
import java.util.function.Supplier;

/** What a client has heard of a volume's durability, which may change in use. Thread-safe. */
public final class KnownDurability {
  private final Supplier<MetadataDurability> heard;
  private volatile boolean wasInterval;

  private KnownDurability(Supplier<MetadataDurability> heard) {
    this.heard = heard;
  }

  /** One that is what the supplier says each time. */
  public static KnownDurability of(Supplier<MetadataDurability> heard) {
    return new KnownDurability(heard);
  }

  /** By which changes and closes go now. */
  public MetadataDurability now() {
    MetadataDurability now = heard.get();
    if (now == MetadataDurability.INTERVAL && !wasInterval) {
      wasInterval = true;
    }
    return now;
  }

  /**
   * Whether an fsync has to ask for what changes and closes have left behind. That stays so once it
   * was: nobody tells when the last of those has come to its disk.
   */
  public boolean mayLag() {
    return now() == MetadataDurability.INTERVAL || wasInterval;
  }
}
