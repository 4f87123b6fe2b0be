package io.troupe.actors.volume;

/** An optional feature of a volume, which is off by default. */
public enum VolumeFeature {
  /** Quotas are enforced, so clients reserve space before they extend a file. */
  QUOTAS,
  /** The partitions record operations in an audit log. */
  AUDIT
}
