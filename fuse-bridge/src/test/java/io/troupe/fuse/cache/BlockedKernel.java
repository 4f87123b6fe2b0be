package io.troupe.fuse.cache;

import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.transport.FuseChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A channel whose notifications block until the test releases them. */
final class BlockedKernel implements FuseChannel {
  final CompletableFuture<Void> entered = new CompletableFuture<>();
  final CompletableFuture<Void> unblocked = new CompletableFuture<>();
  final AtomicInteger notifications = new AtomicInteger();

  @Override
  public int receive(long address, int capacity, ErrnoBuffer state) {
    return END;
  }

  @Override
  public int send(long address, int length, ErrnoBuffer state) {
    notifications.incrementAndGet();
    entered.complete(null);
    unblocked.join();
    return 0;
  }

  @Override
  public void disconnect() {}

  @Override
  public void close() {}
}
