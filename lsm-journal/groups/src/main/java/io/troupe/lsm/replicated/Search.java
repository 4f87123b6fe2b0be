package io.troupe.lsm.replicated;

import java.util.HashSet;
import java.util.Set;

/**
 * A pre-vote by a member without the lease that wants to determine what is committed. It first asks
 * whether any voter knows a master, because preparing an epoch would depose a healthy one.
 */
final class Search {

  private final LogState state;
  private final long epoch;
  private final Set<MemberId> without = new HashSet<>();
  private long askedAt;

  Search(LogState state, long epoch, long now) {
    this.state = state;
    this.epoch = epoch;
    this.without.add(state.self);
    ask(now);
  }

  void onTick(long now) {
    if (now - askedAt >= state.settings.retryNanos()) {
      ask(now);
    }
  }

  void onNoMaster(MemberId from, LogMessage.NoMaster answer) {
    if (answer.epoch() == epoch) {
      without.add(from);
    }
  }

  /** Whether a majority knows of no master. */
  boolean isInVain() {
    return state.outline.membership().majority(without::contains);
  }

  private void ask(long now) {
    askedAt = now;
    for (MemberId member : state.outline.membership().voters()) {
      if (!without.contains(member)) {
        state.send(member, new LogMessage.AskMaster(epoch));
      }
    }
  }
}
