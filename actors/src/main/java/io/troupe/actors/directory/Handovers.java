package io.troupe.actors.directory;

import java.util.List;

/** The DIR's reply to a master's report: the pending leadership transfers. */
public record Handovers(List<Handover> all) {
  public Handovers {
    all = List.copyOf(all);
  }
}
