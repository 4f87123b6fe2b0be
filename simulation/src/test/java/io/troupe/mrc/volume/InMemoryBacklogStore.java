package io.troupe.mrc.volume;

import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.gateway.backlog.BacklogFile;
import io.troupe.gateway.backlog.BacklogShelf;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Backlogs in memory, which outlive a simulated process. */
public final class InMemoryBacklogStore implements BacklogShelf, BacklogFile.Codec {
  private record StoredBacklog(int partition, BacklogFile file) implements Entry {
    @Override
    public void putBack() {}
  }

  private final List<BufferedMetadataChange> changes = new ArrayList<>();
  private final List<Entry> all = new ArrayList<>();

  private final int words;

  /** Creates backlogs that hold 21 changes, so that they wrap around and sometimes fill up. */
  public InMemoryBacklogStore() {
    this(50);
  }

  InMemoryBacklogStore(int words) {
    this.words = words;
  }

  @Override
  public Optional<Entry> begin(int partition, long holder) {
    all.add(
        new StoredBacklog(
            partition, BacklogFile.begin(MemorySegment.ofArray(new long[words]), this, holder)));
    return Optional.of(all.getLast());
  }

  @Override
  public List<Entry> abandoned(OptionalLong dead) {
    return List.copyOf(all);
  }

  @Override
  public byte[] encode(BufferedMetadataChange change) {
    changes.add(change);
    return ByteBuffer.allocate(Integer.BYTES).putInt(changes.size() - 1).array();
  }

  @Override
  public BufferedMetadataChange decode(byte[] bytes) {
    return changes.get(ByteBuffer.wrap(bytes).getInt());
  }
}
