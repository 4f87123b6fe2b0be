package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Base class of subcommands that change a group's members or master. The cluster records the
 * request and executes it; the command only waits and prints progress, so interrupting it does not
 * cancel the change.
 */
abstract class ChangeCommand implements Callable<Integer> {
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  /** The current membership of the affected groups, and its display text. */
  record State(List<KeptBy> keptBy, String text) {}

  abstract CommonOptions common();

  abstract Wish wish(DirectoryView view);

  abstract void ask(Outside troupe, PartitionChange change) throws InterruptedException;

  abstract State look(Outside troupe) throws InterruptedException;

  /** Returns the display name of the affected groups. */
  abstract String what();

  @Override
  public final Integer call() throws InterruptedException {
    try (Outside troupe = Outside.connect(cluster, common().load(ConfigFactory.empty()))) {
      Wish wish = wish(troupe.await(troupe.client().status()));
      ask(troupe, wish.change());
      if (!noWait) {
        Following.untilDone(
            () -> {
              State now = look(troupe);
              return new Following.Progress(
                  now.text(), now.keptBy().stream().allMatch(wish.isTrue()));
            });
        System.out.println(what() + " is as it was wanted");
      }
    }
    return 0;
  }
}
