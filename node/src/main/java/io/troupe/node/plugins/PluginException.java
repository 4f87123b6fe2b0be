package io.troupe.node.plugins;

import java.util.List;

/** Signals that plug-ins cannot be loaded. */
public final class PluginException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final List<String> problems;

  /**
   * Creates an exception whose message has the first problem.
   *
   * @param problems at least one; each is a line that begins with a file and, if known, a line
   *     number
   */
  PluginException(List<String> problems) {
    super(
        "cannot load a plug-in: "
            + problems.getFirst()
            + (problems.size() == 1
                ? ""
                : " (and " + (problems.size() - 1) + " more; troupe plugins check lists all)"));
    this.problems = List.copyOf(problems);
  }

  PluginException(String problem) {
    this(List.of(problem));
  }

  public List<String> problems() {
    return problems;
  }
}
