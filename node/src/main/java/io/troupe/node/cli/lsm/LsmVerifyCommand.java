package io.troupe.node.cli.lsm;

import io.troupe.lsm.tool.Verify;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code troupe lsm verify DIR}. */
@Command(
    name = "verify",
    description =
        "Read the whole store and report any damage. Lines marked as notes describe"
            + " harmless leftovers of a crash. Exit status 1 if the store is damaged.",
    mixinStandardHelpOptions = true)
final class LsmVerifyCommand implements Callable<Integer> {
  /** The file that identifies the store's node. The engine reports it as unknown. */
  private static final String OWNER = "owner";

  @Mixin
  private OfflineLsmToolsCommand.StoreDirectoryArgument directory =
      new OfflineLsmToolsCommand.StoreDirectoryArgument();

  @Override
  public Integer call() throws IOException {
    int broken =
        Verify.run(
            directory.path,
            finding -> {
              if (finding.broken() || !finding.file().equals(OWNER)) {
                System.out.println(finding);
              }
            });
    System.out.println(
        broken == 0 ? directory.path + " is whole" : directory.path + ": " + broken + " broken");
    return broken == 0 ? 0 : 1;
  }
}
