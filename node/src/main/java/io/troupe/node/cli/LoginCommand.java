package io.troupe.node.cli;

import com.sun.security.auth.module.UnixSystem;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.Grant;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.node.keys.LoginDesk;
import io.troupe.node.keys.LoginWord;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.OfficeWords;
import io.troupe.sharding.security.Offices;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe login}. */
@Command(
    name = "login",
    description =
        "Log in to a secured cluster with a password, an OpenID token or a certificate."
            + " You get a short-lived key that acts as your user.",
    mixinStandardHelpOptions = true)
final class LoginCommand implements Callable<Integer> {
  @ParentCommand private @Nullable TroupeCommand parent;
  @ArgGroup private ProofOptions proof = new ProofOptions();

  @Parameters(
      paramLabel = "STRING",
      description = "the login string from troupe invite --users, or @FILE to read it from a file")
  private String word = "";

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description =
          "file to write the key to, for use with --key (default: a location where your"
              + " subcommands and mounts find it)")
  private @Nullable Path out;

  @Override
  public Integer call() throws IOException {
    LoginWord at = LoginWord.decode(word);
    Config config = TroupeCommand.of(parent).load(ConfigFactory.empty());
    Path note = LocalNodes.file(config, at.node()).toAbsolutePath();
    KeyFile file = new KeyFile(out == null ? beside(note) : out.toAbsolutePath());
    requireFree(file);

    KeyPair pair = Key.pair();
    UnixSystem self = new UnixSystem();
    List<String> words =
        new ArrayList<>(
            List.of(
                LoginDesk.LOGIN,
                OfficeWords.of(pair.getPublic()),
                Long.toString(self.getUid()),
                Long.toString(self.getGid())));
    words.addAll(proof.words(at.node()));
    Optional<Key> shown = proof.certificate(config);
    List<String> said;
    try {
      said = Offices.ask(at.office(), at.trust(), shown, words.toArray(String[]::new));
    } catch (IOException e) {
      throw new CommandFailure("cannot log in: " + e.getMessage(), e);
    }
    Key key = OfficeWords.key(pair, said.getFirst());
    requireFree(file);
    if (Files.exists(file.path()) && Files.size(file.path()) == 0) {
      Files.delete(file.path()); // overwriting would keep its permissions
    }
    file.write(key);

    boolean isFound =
        out == null
            && KeyFile.of(config).isEmpty()
            && pointTo(file, note, LocalNodes.complete(config, List.of(at.node())));
    System.out.printf(
        "Logged in as %s until %s. The key is in %s: subcommands and mounts use it with"
            + " --node %s%s%n",
        key.bearer().map(Bearer::name).orElseThrow(),
        key.certificate().getNotAfter().toInstant(),
        file.path(),
        at.node(),
        isFound ? "" : " --key " + file.path());
    if (!said.get(1).equals("0")) {
      System.out.printf(
          "You are in more groups than a key can hold: the %s groups with the highest ids"
              + " are ignored%n",
          said.get(1));
    }
    return 0;
  }

  private static Path beside(Path note) throws IOException {
    Files.createDirectories(note.resolveSibling(".").normalize());
    return note.resolveSibling(String.valueOf(note.getFileName()).replaceFirst("\\.conf$", ".pem"));
  }

  /**
   * Checks that the key may be written to this file. Called before the password prompt, and again
   * before writing.
   */
  private static void requireFree(KeyFile file) throws IOException {
    if (!Files.isWritable(file.path().resolveSibling("."))) {
      throw new CommandFailure("cannot create " + file.path() + "; choose another file with --out");
    }
    if (Files.exists(file.path())
        && !(isOfLogin(file) && file.isOf(Files.getOwner(Path.of("/proc/self"))))) {
      throw new CommandFailure(
          file.path()
              + " exists and is not one of your login keys; choose another file with --out");
    }
  }

  /** Whether the file contains a login key, or is empty as mktemp leaves it. */
  private static boolean isOfLogin(KeyFile file) {
    try {
      return (Files.isRegularFile(file.path()) && Files.size(file.path()) == 0)
          || file.read().bearer().flatMap(Bearer::grant).filter(Grant::isLogin).isPresent();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Makes this key the default for the node. Returns false if subcommands already find another kind
   * of key, such as that of a node that this user runs.
   */
  private static boolean pointTo(KeyFile file, Path note, Config found) throws IOException {
    if (KeyFile.of(found).filter(former -> !isOfLogin(former)).isPresent()) {
      return false;
    }
    Path draft = Files.createTempFile(note.resolveSibling("."), ".login-", ".new");
    try {
      Files.writeString(draft, LocalNodes.text(Mode.TLS, file, ""));
      Files.move(draft, note, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
    return true;
  }
}
