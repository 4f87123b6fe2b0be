package io.troupe.node.cli.process;

import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Reads the files of {@code --join @FILE} and {@code login @FILE} before the command line is
 * parsed. Picocli would split a wrapped token into arguments, and print them in its error message.
 */
public final class TokenFileArgumentExpander {
  private static final String JOIN = "--join=";
  private static final int MAX_BYTES = 1 << 16;

  /** Marks a file with further arguments, which is left to picocli. */
  private static final Pattern OPTION =
      Pattern.compile("(^|\\s)((--[a-z][a-z-]{2,}|-v)(=|\\s|$)|-D\\s*[\\w-]+[.=]|@)");

  private TokenFileArgumentExpander() {}

  /**
   * Replaces each token file by its token; throws {@link CommandFailedException} for an unusable
   * file.
   */
  public static String[] expand(String... args) {
    String[] expanded = args.clone();
    for (int i = 1; i < args.length; i++) {
      boolean isLoginString = args[0].equals("login") && !args[i - 1].startsWith("-");
      if (args[i].startsWith(JOIN)) {
        expanded[i] = JOIN + joinToken(args[i].substring(JOIN.length()));
      } else if (args[i - 1].equals("--join")) {
        expanded[i] = joinToken(args[i]);
      } else if (isLoginString) {
        expanded[i] = token(args[i]);
      }
    }
    return expanded;
  }

  /**
   * Leaves a missing file to {@link RunNodeCommand}, because a node that has joined needs no token.
   */
  private static String joinToken(String argument) {
    try {
      return token(argument);
    } catch (CommandFailedException e) {
      if (e.getCause() instanceof NoSuchFileException) {
        return argument;
      }
      throw e;
    }
  }

  static String missing(String file) {
    return "cannot read " + file + ": no such file; save the output of troupe invite in it";
  }

  private static String token(String argument) {
    if (!argument.matches("@[^@].*")) {
      return argument;
    }
    String file = argument.substring(1);
    String text = read(file);
    if (text.indexOf('\0') >= 0) {
      throw new CommandFailedException(file + " is not UTF-8 text: save it as UTF-8");
    }
    String withoutComments = text.replaceAll("#.*", "");
    if (OPTION.matcher(withoutComments).find()) {
      return argument;
    }
    String token = withoutComments.replaceAll("[\\s\\h\\x{FEFF}\"']", "");
    if (!token.startsWith("troupe")) {
      String problem = token.isEmpty() ? " is empty" : " does not start with a token";
      throw new CommandFailedException(file + problem + ": save the output of troupe invite in it");
    }
    return token;
  }

  private static String read(String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      throw new CommandFailedException(missing(file), e);
    } catch (AccessDeniedException e) {
      throw new CommandFailedException("cannot read " + file + ": permission denied", e);
    } catch (IOException | InvalidPathException e) {
      throw new CommandFailedException("cannot read " + file + ": " + e.getMessage(), e);
    }
  }
}
