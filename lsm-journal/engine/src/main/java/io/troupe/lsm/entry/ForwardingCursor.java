package io.troupe.lsm.entry;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** A forwarding cursor. Subclasses override the methods whose behaviour differs. */
public abstract class ForwardingCursor implements EntryCursor {

  protected final EntryCursor source;

  protected ForwardingCursor(EntryCursor source) {
    this.source = source;
  }

  @Override
  public boolean next() throws IOException {
    return source.next();
  }

  @Override
  public byte[] keyBuffer() {
    return source.keyBuffer();
  }

  @Override
  public int keyLength() {
    return source.keyLength();
  }

  @Override
  public long sequence() {
    return source.sequence();
  }

  @Override
  public byte kind() {
    return source.kind();
  }

  @Override
  public MemorySegment valueMemory() {
    return source.valueMemory();
  }

  @Override
  public long valueOffset() {
    return source.valueOffset();
  }

  @Override
  public int valueLength() {
    return source.valueLength();
  }

  @Override
  public void close() {
    source.close();
  }
}
