package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.coding.ShardClient;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.coding.SlowOsdTracker;
import io.troupe.osd.coding.Stripe;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Reaches the shard files of simulated OSDs. A write runs as late as possible: when its reply is
 * awaited. A request that has timed out may still run later.
 */
public final class SimShardClient implements ShardClient {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  private interface Call<T> {
    T runOn(SimShardOsd osd) throws IOException;
  }

  private final Random random;
  private final List<SimShardOsd> osds = new ArrayList<>();
  private final List<Runnable> late = new ArrayList<>();

  /** What was sent for each file, whatever has become of it. */
  private final Map<Integer, byte[]> sent = new HashMap<>();

  /** The disk size that balancing assumes; 0 turns it off. */
  long capacityBytes;

  boolean dropsMessages;
  long nowNanos;
  private final SlowOsdTracker slowOsds = new SlowOsdTracker(() -> nowNanos);

  /** Stands for other threads, which act while a request is on its way. */
  public Runnable beforeRequest = () -> {};

  /** How often all OSDs were listed. */
  int hostListings;

  public SimShardClient(long seed, int count) {
    this.random = new Random(seed);
    IntStream.range(0, count).forEach(i -> addOsd());
  }

  public SimShardOsd addOsd() {
    osds.add(new SimShardOsd(osds.size(), random.nextLong()));
    return osds.getLast();
  }

  public List<SimShardOsd> osds() {
    return osds;
  }

  public SimShardOsd osd(NodeId id) {
    return osds.get((int) id.uuid().getLeastSignificantBits() - 1);
  }

  public byte[] sent(int file) {
    return sent.getOrDefault(file, new byte[0]);
  }

  /** Returns the files on all OSDs that are not decommissioned. */
  public List<Stripe.Shard> files() {
    return osds.stream()
        .filter(osd -> osd.state != ShardHost.State.REMOVED)
        .flatMap(osd -> osd.files().stream().map(file -> new Stripe.Shard(osd.id, file)))
        .toList();
  }

  /** Runs the requests for which nobody waits. */
  public void deliverLate() {
    while (!late.isEmpty()) {
      late.removeFirst().run();
    }
  }

  @Override
  public List<ShardHost> hosts() {
    hostListings++;
    return osds.stream()
        .map(
            osd ->
                new ShardHost(
                    osd.id,
                    osd.state,
                    osd.host,
                    osd.zone,
                    Math.max(0, osd.disk().freeBytes() - osd.recoveryReserveBytes),
                    true,
                    osd.process(),
                    osd.site,
                    osd.siteName,
                    osd.recoveryReserveBytes))
        .toList();
  }

  @Override
  public DiskBalance startBalancing() {
    return capacityBytes == 0
        ? DiskBalance.forShards(List.of(), 1, 0)
        : DiskBalance.forShards(
            osds.stream()
                .filter(osd -> osd.state == ShardHost.State.UP)
                .map(
                    osd ->
                        new DiskBalance.Disk(
                            osd.id, capacityBytes, capacityBytes / 2 - usedBytes(osd)))
                .toList(),
            1,
            random.nextLong());
  }

  long usedBytes(SimShardOsd osd) {
    return osd.files().stream().mapToLong(file -> sent(file).length).sum();
  }

  @Override
  public boolean isReachable(NodeId osd) {
    return osd(osd).isOnline();
  }

  @Override
  public CompletionStage<Void> read(
      Stripe.Shard shard, long offset, MemorySegment into, ReadMode mode) {
    assertThat(into.byteSize()).isLessThanOrEqualTo(ReadRedirect.PART);
    if (osd(shard.osd()).stallsReads) {
      osd(shard.osd()).stalledReads++;
      return new CompletableFuture<>();
    }
    return request(
            shard.osd(),
            false,
            osd -> {
              int first = (int) (offset / BLOCK);
              if (IntStream.range(first, first + (int) (into.byteSize() / BLOCK))
                  .anyMatch(block -> osd.hasBadSector(shard.file(), block))) {
                throw new IOException("a bad sector");
              } else if (osd.disk().has(shard.file())) {
                osd.disk().open(shard.file()).read(offset, into.asByteBuffer());
              } else if (mode != ReadMode.BACKGROUND) {
                throw new NoSuchFileException("shard " + shard.file());
              } else {
                into.fill((byte) 0);
              }
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public CompletionStage<Long> write(Stripe.Shard shard, long offset, MemorySegment bytes) {
    assertThat(sent(shard.file())).as("each part of a file is written once").hasSize((int) offset);
    byte[] all = Arrays.copyOf(sent(shard.file()), (int) (offset + bytes.byteSize()));
    MemorySegment.ofArray(all).asSlice(offset).copyFrom(bytes);
    sent.put(shard.file(), all);
    DeferredReply reply =
        new DeferredReply(
            () ->
                request(
                    shard.osd(),
                    true,
                    osd -> {
                      osd.disk().openOrCreate(shard.file()).write(offset, bytes.asByteBuffer());
                      return osd.process();
                    }));
    late.add(reply::send);
    return reply;
  }

  private static final class DeferredReply extends CompletableFuture<Long> {
    private final Supplier<CompletableFuture<Long>> request;
    private boolean isSent;

    DeferredReply(Supplier<CompletableFuture<Long>> request) {
      this.request = request;
    }

    void send() {
      if (!isSent) {
        isSent = true;
        CompletableFuture<Long> reply = request.get();
        boolean unused =
            reply.isCompletedExceptionally()
                ? completeExceptionally(reply.exceptionNow())
                : complete(reply.join());
      }
    }

    @Override
    public CompletableFuture<Long> toCompletableFuture() {
      send();
      return this;
    }
  }

  @Override
  public CompletionStage<Long> sync(Stripe.Shard shard) {
    return request(
        shard.osd(),
        true,
        osd -> {
          osd.disk().openOrCreate(shard.file()).force();
          return osd.process();
        });
  }

  @Override
  public CompletionStage<Map<Integer, Integer>> list(NodeId id) {
    return request(
        id,
        false,
        osd -> {
          Map<Integer, Integer> lengths = new HashMap<>();
          for (int file : osd.files()) {
            lengths.put(file, (int) osd.disk().open(file).sizeBytes());
          }
          return lengths;
        });
  }

  @Override
  public CompletionStage<Long> freeBytes(NodeId id) {
    return request(id, false, osd -> osd.disk().freeBytes());
  }

  @Override
  public Duration lateAfter(NodeId osd) {
    return Duration.ZERO;
  }

  @Override
  public SlowOsdTracker slowOsds() {
    return slowOsds;
  }

  @Override
  public CompletionStage<Void> delete(Stripe.Shard shard) {
    return request(
            shard.osd(),
            true,
            osd -> {
              osd.disk().delete(shard.file());
              return true;
            })
        .thenAccept(done -> {});
  }

  private <T> CompletableFuture<T> request(NodeId to, boolean mayRunLate, Call<T> call) {
    beforeRequest.run();
    if (osd(to).isOnline() && !(dropsMessages && random.nextInt(8) == 0)) {
      return run(to, call);
    }
    if (osd(to).isOnline() && mayRunLate && random.nextBoolean()) {
      late.add(
          () -> {
            var unused = run(to, call);
          });
    }
    return failed(Errno.ETIMEDOUT, "no answer");
  }

  private <T> CompletableFuture<T> run(NodeId to, Call<T> call) {
    try {
      return CompletableFuture.completedFuture(call.runOn(osd(to)));
    } catch (NoSuchFileException e) {
      return failed(Errno.ENOENT, e.toString());
    } catch (IOException e) {
      return failed(ObjectStoreException.errnoOf(e), e.toString());
    }
  }

  private static <T> CompletableFuture<T> failed(Errno errno, String detail) {
    return CompletableFuture.failedFuture(new FsException(errno, detail));
  }
}
