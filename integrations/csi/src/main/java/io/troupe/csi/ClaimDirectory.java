package io.troupe.csi;

import io.grpc.Status;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.client.TroupeVolume;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/**
 * The directory of a claim. Its last step of creation is an attribute with its capacity, which also
 * proves that the driver has made it. Each method may be repeated after a crash at any point.
 */
record ClaimDirectory(TroupeVolume volume, ClaimId id) {
  /** Only a privileged pod could change a trusted attribute. */
  private static final String CAPACITY = "trusted.troupe.csi.capacity";

  private static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof FsException failure ? failure : new IllegalStateException(e);
    }
  }

  private static <T> Optional<T> awaitUnless(Errno absent, CompletionStage<T> stage)
      throws InterruptedException {
    try {
      return Optional.of(await(stage));
    } catch (FsException e) {
      if (e.errno() != absent) {
        throw e;
      }
      return Optional.empty();
    }
  }

  boolean exists() throws InterruptedException {
    return awaitUnless(Errno.ENOENT, volume.stat(id.path())).isPresent();
  }

  private Optional<Long> capacityBytes() throws InterruptedException {
    return awaitUnless(Errno.ENODATA, volume.getXattr(id.path(), CAPACITY))
        .map(text -> Long.parseLong(new String(text, StandardCharsets.US_ASCII)));
  }

  /**
   * Creates the claim unless it exists, and returns its capacity.
   *
   * @param bytes 0 for no limit
   */
  long create(long bytes) throws InterruptedException {
    if (exists()) {
      Optional<Long> existing = capacityBytes();
      if (existing.isPresent()) {
        return existing.get();
      }
      // Either an interrupted call has left the directory, or it has somebody's files.
      CsiCalls.require(removeIfEmpty(), Status.ALREADY_EXISTS, id + " exists, and is not a claim");
    }
    await(volume.makeDirectory(id.path()));
    await(volume.setAttributes(id.path(), AttributeChange.NONE.withMode(0777)));
    setCapacity(bytes);
    return bytes;
  }

  private boolean removeIfEmpty() throws InterruptedException {
    return await(volume.stat(id.path())).isDirectory()
        && awaitUnless(Errno.ENOTEMPTY, volume.delete(id.path())).isPresent();
  }

  private void setCapacity(long bytes) throws InterruptedException {
    volume
        .quotas()
        .set(Account.ofDirectory(await(volume.stat(id.path())).inode()), Amount.ofBytes(bytes));
    await(
        volume.setXattr(
            id.path(), CAPACITY, Long.toString(bytes).getBytes(StandardCharsets.US_ASCII)));
    await(volume.sync());
  }

  private long requireCapacity() throws InterruptedException {
    return capacityBytes()
        .orElseThrow(
            () ->
                Status.FAILED_PRECONDITION
                    .withDescription(
                        id + " was not made by the driver, which therefore leaves it as it is")
                    .asRuntimeException());
  }

  /** Raises the capacity if it is lower, and returns it. */
  long expand(long bytes) throws InterruptedException {
    long present = requireCapacity();
    if (present != 0 && present < bytes) {
      setCapacity(bytes);
    }
    return Math.max(present, bytes);
  }

  /** Deletes the claim with all its files, if it exists. */
  void delete() throws InterruptedException {
    if (exists()) {
      requireCapacity();
      await(volume.deleteTree(id.path()));
      await(volume.sync());
    }
  }
}
