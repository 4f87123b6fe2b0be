package io.troupe.actors.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a replica reject writes to objects that a newer layout may have placed elsewhere.
 *
 * @param layoutVersion the oldest version whose writes are accepted from {@code fromObject} on
 */
public record LayoutFence(int layoutVersion, long fromObject) {
  /** The detail of a rejected write. Its EAGAIN makes clients of all releases fetch the layout. */
  public static final String REJECTION = "the write has an outdated layout";

  /** The detail of a rejected read. Only a client before release 0.4 reads moved objects. */
  public static final String UPGRADE_NEEDED =
      "the file has grown onto further OSDs; upgrade this client to release 0.4 or later";

  /** A replay keeps the version of its write, so one merged fence would reject valid replays. */
  private static final int MAX_PER_REPLICA = 16;

  public static boolean isRejection(Result.Failed<?> failure) {
    return failure.errno() == Errno.EAGAIN && failure.detail().contains(REJECTION);
  }

  /** Whether the request may concern a moved object. A cache request lists many objects. */
  public boolean rejects(ObjectRequest request) {
    return request.target() instanceof ObjectTarget.File
        && request.viewVersion() < layoutVersion
        && (request.object() >= fromObject || request instanceof ObjectRequest.CacheCall);
  }

  /** Returns fences that reject at least the writes that this one or the given ones reject. */
  public List<LayoutFence> addTo(List<LayoutFence> fences) {
    List<LayoutFence> all = new ArrayList<>(fences);
    all.removeIf(f -> f.layoutVersion <= layoutVersion && f.fromObject >= fromObject);
    all.add(this);
    if (all.size() > MAX_PER_REPLICA) {
      LayoutFence a = all.removeFirst();
      LayoutFence b = all.removeFirst();
      all.addFirst(
          new LayoutFence(
              Math.max(a.layoutVersion, b.layoutVersion), Math.min(a.fromObject, b.fromObject)));
    }
    return List.copyOf(all);
  }
}
