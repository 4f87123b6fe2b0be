package io.troupe.lease.flease;

import io.troupe.actors.id.CellId;
import org.jspecify.annotations.Nullable;

/** The state of one lease cell on one node. An idle cell costs little more than its acceptor. */
final class Cell extends Wheel.Timer {
  final CellId id;
  final Acceptor acceptor;

  /** Null unless this node has requested the lease since the cell was opened. */
  @Nullable Proposer proposer;

  Cell(CellId id, Acceptor acceptor) {
    this.id = id;
    this.acceptor = acceptor;
  }
}
