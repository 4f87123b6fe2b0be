package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.id.NodeId;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * What the verbs have in common by which an OSD goes: the cluster notes it and gives the OSD's
 * places in sets to others; the command waits and shows how far it is. To end it changes nothing.
 */
abstract class OsdLeavingCommand implements Callable<Integer> {
  @ParentCommand private @Nullable OsdCommand parent;
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(
      paramLabel = "NODE",
      description = "the node's UUID, a prefix of the UUID, or its address")
  private String name = "";

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  @Option(names = "--json", description = "print progress as one JSON object per line")
  private boolean json;

  /** Whom the name stands for. */
  abstract NodeId node(DirectoryView view, String called);

  /** Has the cluster note it; throws where that is not to be. */
  abstract void begin(Outside troupe, DirectoryView view, NodeId node) throws InterruptedException;

  /** Whether that is all, as far as can be seen. */
  boolean isDone(OsdLeaving now) {
    return now.isDone();
  }

  /** How far it is. */
  String text(OsdLeaving now) {
    return now.text();
  }

  /** What is to be said in the end; throws where something is left to be done by hand. */
  abstract String end(OsdLeaving now);

  @Override
  public final Integer call() throws InterruptedException {
    try (Outside troupe =
        Outside.connect(cluster, OsdCommand.of(parent).load(ConfigFactory.empty()))) {
      DirectoryView view = troupe.await(troupe.client().status());
      NodeId node = node(view, name);
      begin(troupe, view, node);
      if (!noWait) {
        AtomicReference<OsdLeaving> last = new AtomicReference<>();
        Following.untilDone(
            () -> {
              OsdLeaving now =
                  new OsdLeaving(
                      troupe.ask(troupe.client()::status),
                      troupe.ask(troupe.client()::partitions),
                      node);
              last.set(now);
              return new Following.Progress(json ? Json.of(now.json()) : text(now), isDone(now));
            });
        String end = end(Objects.requireNonNull(last.get()));
        if (!json) {
          System.out.println(end);
        }
      }
    }
    return 0;
  }
}
