package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionChange;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe directory move|add|remove|replace}. */
abstract class DirectoryChangeCommand extends ChangeCommand {
  @ParentCommand private @Nullable DirectoryCommand parent;

  @Override
  CommonOptions common() {
    return DirectoryCommand.of(parent);
  }

  @Override
  String what() {
    return "the directory";
  }

  @Override
  void ask(Outside troupe, PartitionChange change) throws InterruptedException {
    troupe.ask(() -> troupe.client().changeKeepers(change));
  }

  @Override
  State look(Outside troupe) throws InterruptedException {
    DirectoryTable table = DirectoryTable.of(troupe);
    return new State(List.of(table.keptBy()), table.text());
  }

  private abstract static class OfOneNode extends DirectoryChangeCommand {
    @Parameters(
        paramLabel = "NODE",
        description = "the node's UUID, a prefix of the UUID, or its address")
    String node = "";
  }

  @Command(
      name = "move",
      description = "Make another member the master of the DIR.",
      mixinStandardHelpOptions = true)
  static final class Move extends OfOneNode {
    @Override
    Wish wish(DirectoryView view) {
      return Wish.move(view, node);
    }
  }

  @Command(
      name = "add",
      description = "Add a node to the members of the DIR.",
      mixinStandardHelpOptions = true)
  static final class Add extends OfOneNode {
    @Override
    Wish wish(DirectoryView view) {
      return Wish.add(view, node);
    }
  }

  @Command(
      name = "remove",
      description = "Remove a member of the DIR. The last member cannot be removed.",
      mixinStandardHelpOptions = true)
  static final class Remove extends OfOneNode {
    @Override
    Wish wish(DirectoryView view) {
      return Wish.remove(view, node);
    }
  }

  @Command(
      name = "replace",
      description = "Replace a member of the DIR with another node. The old member may be offline.",
      mixinStandardHelpOptions = true)
  static final class Replace extends DirectoryChangeCommand {
    @Parameters(
        index = "0",
        paramLabel = "OLD",
        description = "the member to replace: its UUID, a prefix of the UUID, or its address")
    private String old = "";

    @Parameters(
        index = "1",
        paramLabel = "NEW",
        description =
            "a running node with role dir: its UUID, a prefix of the UUID, or its address")
    private String by = "";

    @Override
    Wish wish(DirectoryView view) {
      return Wish.replace(view, old, by);
    }
  }
}
