package io.troupe.actors.file;

/**
 * How far a file's content is on its way to as many OSDs as were asked for.
 *
 * @param parts that the file has, one for each OSD that it is striped over
 * @param done those that are where they are to be
 * @param copiedBytes of the part that is under way, or was just before; mirrored writes do not
 *     count, and the number starts from 0 again if an OSD restarts
 */
public record ReplicasStatus(int parts, int done, long copiedBytes) {
  /** The same, where nothing of the next part is copied yet. */
  public ReplicasStatus withCopied(long bytesBefore) {
    return copiedBytes > 0 ? this : new ReplicasStatus(parts, done, bytesBefore);
  }

  public boolean isDone() {
    return done == parts;
  }
}
