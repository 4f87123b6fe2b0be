package io.troupe.node.cli.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.tool.Dump;
import io.troupe.lsm.tool.Entry;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.util.HexFormat;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code troupe lsm dump DIR}. */
@Command(
    name = "dump",
    description = "Print the entries of a store, including old versions and tombstones.",
    mixinStandardHelpOptions = true)
final class LsmDumpCommand implements Callable<Integer> {
  @Mixin
  private OfflineLsmToolsCommand.StoreDirectoryArgument directory =
      new OfflineLsmToolsCommand.StoreDirectoryArgument();

  @Option(
      names = "--index",
      paramLabel = "NAME",
      description = "print only this index (column family)")
  private String index = "";

  @Option(
      names = "--prefix",
      paramLabel = "KEY",
      description = "print only keys with this prefix; write 0x... for hexadecimal")
  private String prefix = "";

  @Option(
      names = "--log",
      description = "print the write-ahead log (default: the log and the tables)")
  private boolean log;

  @Option(
      names = "--tables",
      description = "print the sorted tables (default: the log and the tables)")
  private boolean tables;

  @Option(names = "--limit", paramLabel = "N", description = "print at most N entries")
  private long limit = Long.MAX_VALUE;

  private boolean isComplete = true;

  @Override
  public Integer call() throws IOException {
    var choice = new Dump.Choice(index, bytes(prefix), tables || !log, log || !tables, limit);
    Dump.run(
        directory.path,
        choice,
        LsmDumpCommand::show,
        skipped -> {
          isComplete = false;
          System.err.println("troupe: skipped: " + skipped);
        });
    return isComplete ? 0 : 1;
  }

  private static void show(Entry e) {
    System.out.println(
        e.file()
            + "  "
            + e.index()
            + "  "
            + text(e.key())
            + "  "
            + e.sequence()
            + "  "
            + e.kind()
            + (e.value().length == 0 ? "" : "  " + text(e.value())));
  }

  private static byte[] bytes(String text) {
    try {
      return text.startsWith("0x")
          ? HexFormat.of().parseHex(text.substring(2))
          : text.getBytes(UTF_8);
    } catch (IllegalArgumentException e) {
      throw new CommandFailedException("--prefix " + text + " is not hexadecimal", e);
    }
  }

  /** Formats bytes as text if all are printable and do not look like hex, and as hex otherwise. */
  private static String text(byte[] bytes) {
    for (byte b : bytes) {
      if (b <= ' ' || b > '~') {
        return "0x" + HexFormat.of().formatHex(bytes);
      }
    }
    String text = new String(bytes, UTF_8);
    return text.startsWith("0x") ? "0x" + HexFormat.of().formatHex(bytes) : text;
  }
}
