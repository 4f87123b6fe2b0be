package io.troupe.actors.directory;

import java.util.List;

/** The DIR's reply to a master's report: the pending leadership transfers. */
public record PendingLeadershipTransfers(List<LeadershipTransferRequest> all) {
  public PendingLeadershipTransfers {
    all = List.copyOf(all);
  }
}
