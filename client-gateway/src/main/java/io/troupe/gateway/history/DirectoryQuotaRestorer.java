package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.gateway.fs.VolumeQuotas;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives a directory that replaces one of the snapshot the quota of the original, and reports the
 * access keys that it cannot take over. Both refer to a directory by its inode number, and a
 * quota's limit outlives its directory.
 */
final class DirectoryQuotaRestorer {
  private record PendingQuota(RestoreItem item, Amount limit) {}

  private final VolumeQuotas quotas;
  private final Consumer<String> warnings;
  private final List<PendingQuota> pending = new ArrayList<>();
  private @Nullable Map<Long, Amount> limits;

  DirectoryQuotaRestorer(VolumeQuotas quotas, Consumer<String> warnings) {
    this.quotas = quotas;
    this.warnings = warnings;
  }

  /** Notes an item whose live directory is not the snapshot's inode. */
  void replaced(RestoreItem item) {
    Amount limit = limits().get(item.inode());
    if (limit != null && item.live().filter(a -> limits().containsKey(a.inode())).isEmpty()) {
      pending.add(new PendingQuota(item, limit));
    }
    if ((limit != null || isSubtree(item.wanted().attributes()))
        && item.live().filter(DirectoryQuotaRestorer::isSubtree).isEmpty()) {
      warnings.accept(
          FileNameTextEncoding.escape(item.path())
              + " is a new directory, so access keys that were restricted to the old one do not reach it; create such keys again");
    }
  }

  private static boolean isSubtree(Attributes directory) {
    return directory.trees().contains(directory.inode());
  }

  private Map<Long, Amount> limits() {
    if (limits == null) {
      limits =
          quotas.list().stream()
              .filter(q -> q.account().kind() == Account.Kind.DIRECTORY && !q.limit().isNone())
              .collect(Collectors.toMap(q -> q.account().id(), Quota::limit));
    }
    return limits;
  }

  /** Sets the quotas. This comes last, because the snapshot's files may exceed a limit. */
  void finish(boolean isDryRun, Consumer<RestoreAction> listener) {
    BlockingCalls.mapConcurrently(
            pending.stream(),
            quota ->
                isDryRun
                    ? quota.item()
                    : BlockingCalls.atPath(quota.item().path(), () -> set(quota)))
        .forEachOrdered(item -> listener.accept(item.action(RestoreAction.Kind.QUOTA)));
  }

  private RestoreItem set(PendingQuota quota) {
    try {
      quotas.set(Account.ofDirectory(quota.item().live().orElseThrow().inode()), quota.limit());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "the quota may not be set yet; run the restore again");
    }
    return quota.item();
  }
}
