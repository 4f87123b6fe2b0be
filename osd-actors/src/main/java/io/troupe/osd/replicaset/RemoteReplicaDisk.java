package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.coding.Replies;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The segments of an {@link OldReleaseReplicaHealer}. Its notes exist only in the master's memory.
 */
final class RemoteReplicaDisk implements SegmentDisk {
  private final PeerSegmentClient replicaSetClient;
  private final NodeId node;
  private final Map<String, byte[]> notes = new ConcurrentHashMap<>();

  RemoteReplicaDisk(PeerSegmentClient replicaSetClient, NodeId node) {
    this.replicaSetClient = replicaSetClient;
    this.node = node;
  }

  @Override
  public String name() {
    return "OSD " + node;
  }

  @Override
  public Optional<byte[]> readNote(String note) {
    return Optional.ofNullable(notes.get(note));
  }

  @Override
  public void writeNote(String note, byte[] bytes) {
    notes.put(note, bytes);
  }

  @Override
  public void removeNote(String note) {
    notes.remove(note);
  }

  @Override
  public boolean has(int id) {
    return true; // the member creates a segment on first use
  }

  @Override
  public SegmentFileHandle create(int id) {
    return open(id);
  }

  @Override
  public SegmentFileHandle open(int id) {
    return new RemoteFile(id);
  }

  @Override
  public List<Integer> list() {
    throw cannotReclaim();
  }

  @Override
  public void delete(int id) {
    throw cannotReclaim();
  }

  @Override
  public long freeBytes() {
    return Long.MAX_VALUE; // the member refuses what does not fit
  }

  @Override
  public long totalBytes() {
    return Long.MAX_VALUE;
  }

  private static UnsupportedOperationException cannotReclaim() {
    return new UnsupportedOperationException("cannot reclaim space on another OSD's disk");
  }

  private final class RemoteFile implements SegmentFileHandle {
    private final int id;
    private final Set<Long> incarnations = new HashSet<>();

    /** After an unanswered read, the member may have good blocks that must not be overwritten. */
    private boolean isSilent;

    RemoteFile(int id) {
      this.id = id;
    }

    private void requireAnswers() throws IOException {
      if (isSilent) {
        throw new IOException(name() + " does not answer");
      }
    }

    @Override
    public String name() {
      return "segment " + id + " on OSD " + node;
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      requireAnswers();
      byte[] bytes = new byte[into.remaining()]; // the caller's memory is confined to its thread
      try {
        Replies.await(replicaSetClient.read(node, id, offset, MemorySegment.ofArray(bytes)));
      } catch (IOException e) {
        isSilent = !Replies.hasErrno(e, Errno.EIO);
        throw e;
      }
      into.put(bytes);
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      requireAnswers();
      byte[] bytes = new byte[from.remaining()];
      from.get(bytes);
      incarnations.add(
          Replies.await(replicaSetClient.write(node, id, offset, MemorySegment.ofArray(bytes))));
    }

    @Override
    public void force() throws IOException {
      requireAnswers();
      incarnations.add(Replies.await(replicaSetClient.sync(node, id)));
      if (incarnations.size() > 1) {
        throw new IOException(name() + " has lost unsynced writes");
      }
    }

    @Override
    public void beginWriteOut(long offset, long length) {}

    @Override
    public void punch(long offset, long length) {
      throw cannotReclaim();
    }

    @Override
    public long sizeBytes() {
      throw cannotReclaim();
    }

    @Override
    public void close() {}
  }
}
