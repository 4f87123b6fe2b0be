package io.troupe.actors.file;

/**
 * The progress of a file's migration to a new replica count.
 *
 * @param parts the number of parts, one for each OSD that the file is striped over
 * @param done the parts that are at their target
 * @param copiedBytes bytes copied of the current or just finished part; mirrored writes do not
 *     count, and the number starts from 0 again if an OSD restarts
 */
public record ReplicasStatus(int parts, int done, long copiedBytes) {
  /**
   * Returns this status, with the previous byte count if nothing of the next part is copied yet.
   */
  public ReplicasStatus withCopied(long bytesBefore) {
    return copiedBytes > 0 ? this : new ReplicasStatus(parts, done, bytesBefore);
  }

  public boolean isDone() {
    return done == parts;
  }
}
