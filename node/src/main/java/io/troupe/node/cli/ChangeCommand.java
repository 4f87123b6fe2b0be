package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * What the verbs have in common that change who keeps something: the cluster notes what is wanted
 * and does it; the command waits and shows how far it is. To end it changes nothing.
 */
abstract class ChangeCommand implements Callable<Integer> {
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  /** How all that is changed is now, and how that is shown. */
  record State(List<KeptBy> keptBy, String text) {}

  abstract CommonOptions common();

  abstract Wish wish(DirectoryView view);

  abstract void ask(Outside troupe, PartitionChange change) throws InterruptedException;

  abstract State look(Outside troupe) throws InterruptedException;

  /** What is changed, for people. */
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
