package io.troupe.actors.volume;

/** What a volume does only when it is asked to; its mounts defer no change then. */
public enum VolumeFeature {
  /** Clients ask before they make a file longer. */
  QUOTAS,
  /** Its partitions note who does what. */
  AUDIT
}
