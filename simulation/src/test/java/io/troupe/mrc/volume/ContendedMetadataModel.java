package io.troupe.mrc.volume;

import io.troupe.mrc.history.SequentialModel;
import java.util.ArrayList;
import java.util.List;

/**
 * The state that the mounts of a simulation contend for: two names, each with the number of a node
 * or 0, and the owner of a file.
 */
public final class ContendedMetadataModel
    implements SequentialModel<List<Integer>, ContendedMetadataModel.Op, Integer> {
  public static final int OWNER = 2;
  public static final int DONE = -1;
  public static final int REFUSED = -2;

  public enum Kind {
    LOOK,
    MAKE,
    REMOVE,
    /** Renames to the other of the two names. */
    RENAME,
    SET
  }

  public record Op(Kind kind, int slot, int value) {}

  @Override
  public List<Integer> initial() {
    return List.of(0, 0, 0);
  }

  @Override
  public SequentialModel.Step<List<Integer>, Integer> apply(List<Integer> state, Op op) {
    int current = state.get(op.slot());
    List<Integer> next = new ArrayList<>(state);
    next.set(op.slot(), op.value());
    boolean isPossible =
        switch (op.kind()) {
          case LOOK -> false;
          case MAKE -> current == 0;
          case REMOVE, RENAME -> current != 0;
          case SET -> true;
        };
    if (op.kind() == Kind.RENAME) {
      next.set(1 - op.slot(), current);
    }
    return isPossible
        ? new SequentialModel.Step<>(next, DONE)
        : new SequentialModel.Step<>(state, op.kind() == Kind.LOOK ? current : REFUSED);
  }
}
