package io.troupe.mrc.volume;

import io.troupe.mrc.history.Model;
import java.util.ArrayList;
import java.util.List;

/**
 * The state that the mounts of a simulation contend for: two names, each with the number of a node
 * or 0, and the owner of a file.
 */
public final class SharedState implements Model<List<Integer>, SharedState.Op, Integer> {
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

  public record Op(Kind kind, int place, int value) {}

  @Override
  public List<Integer> initial() {
    return List.of(0, 0, 0);
  }

  @Override
  public Model.Step<List<Integer>, Integer> apply(List<Integer> state, Op op) {
    int there = state.get(op.place());
    List<Integer> next = new ArrayList<>(state);
    next.set(op.place(), op.value());
    boolean isPossible =
        switch (op.kind()) {
          case LOOK -> false;
          case MAKE -> there == 0;
          case REMOVE, RENAME -> there != 0;
          case SET -> true;
        };
    if (op.kind() == Kind.RENAME) {
      next.set(1 - op.place(), there);
    }
    return isPossible
        ? new Model.Step<>(next, DONE)
        : new Model.Step<>(state, op.kind() == Kind.LOOK ? there : REFUSED);
  }
}
