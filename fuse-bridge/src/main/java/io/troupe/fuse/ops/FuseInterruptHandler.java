package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.FuseInterruptRequest;
import io.troupe.fuse.transport.FuseRequest;

/**
 * INTERRUPT: a waiting caller has received a signal. Only lock waits are cancelled. Other requests
 * continue, as on a local disk: they end within the request timeout, their changes cannot be
 * undone, and programs do not expect EINTR from files. (SA_RESTART would not help, because the
 * kernel passes the error number on unchanged.)
 */
final class FuseInterruptHandler implements FuseOpcodeHandler {
  private final FuseSession session;

  FuseInterruptHandler(FuseSession session) {
    this.session = session;
  }

  @Override
  public void handle(FuseRequest r) {
    session.locking().interrupt(FuseInterruptRequest.unique(r.memory(), r.body()));
    r.noReply();
  }
}
