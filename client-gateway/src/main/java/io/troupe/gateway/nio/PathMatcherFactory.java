package io.troupe.gateway.nio;

import java.nio.file.FileSystem;
import java.nio.file.PathMatcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Patterns of {@link FileSystem#getPathMatcher}. Unlike in the JDK's matcher, {@code **} also
 * matches line terminators, so that it skips no file.
 */
final class PathMatcherFactory {
  private static final String SPECIAL = ".^$+{[]|()*?\\}";

  private final String glob;
  private final StringBuilder regex = new StringBuilder();
  private int at;
  private boolean inGroup;

  private PathMatcherFactory(String glob) {
    this.glob = glob;
  }

  static PathMatcher matcher(String syntaxAndPattern) {
    int colon = syntaxAndPattern.indexOf(':');
    if (colon <= 0) {
      throw new IllegalArgumentException(
          "expected glob:PATTERN or regex:PATTERN, not " + syntaxAndPattern);
    }
    String syntax = syntaxAndPattern.substring(0, colon);
    String expression = syntaxAndPattern.substring(colon + 1);
    Pattern pattern;
    if (syntax.equalsIgnoreCase("glob")) {
      pattern = Pattern.compile(new PathMatcherFactory(expression).toRegex(), Pattern.DOTALL);
    } else if (syntax.equalsIgnoreCase("regex")) {
      pattern = Pattern.compile(expression);
    } else {
      throw new UnsupportedOperationException(
          "a pattern must start with glob: or regex:, not " + syntax + ":");
    }
    return path -> pattern.matcher(path.toString()).matches();
  }

  private PatternSyntaxException syntaxError(String reason) {
    return new PatternSyntaxException(reason, glob, at - 1);
  }

  private boolean atEnd() {
    return at == glob.length();
  }

  private boolean isNext(char c) {
    return !atEnd() && glob.charAt(at) == c;
  }

  private void literal(char c) {
    if (SPECIAL.indexOf(c) >= 0) {
      regex.append('\\');
    }
    regex.append(c);
  }

  private String toRegex() {
    while (!atEnd()) {
      char c = glob.charAt(at++);
      switch (c) {
        case '\\' -> {
          if (atEnd()) {
            throw syntaxError("nothing follows the backslash");
          }
          literal(glob.charAt(at++));
        }
        case '[' -> bracketExpression();
        case '{' -> {
          if (inGroup) {
            throw syntaxError("groups cannot be nested");
          }
          regex.append("(?:(?:");
          inGroup = true;
        }
        case '}' -> {
          regex.append(inGroup ? "))" : "\\}");
          inGroup = false;
        }
        case ',' -> regex.append(inGroup ? ")|(?:" : ",");
        case '*' -> {
          if (isNext('*')) {
            at++;
            regex.append(".*");
          } else {
            regex.append("[^/]*");
          }
        }
        case '?' -> regex.append("[^/]");
        default -> literal(c);
      }
    }
    if (inGroup) {
      throw syntaxError("missing }");
    }
    return regex.toString();
  }

  /** Translates a bracket expression, which never matches a slash. */
  private void bracketExpression() {
    regex.append("[[^/]&&[");
    if (isNext('^')) {
      regex.append("\\^");
      at++;
    } else {
      if (isNext('!')) {
        regex.append('^');
        at++;
      }
      if (isNext('-')) {
        regex.append("\\-");
        at++;
      }
    }
    char first = 0;
    while (!atEnd() && !isNext(']')) {
      char c = glob.charAt(at++);
      if (c == '/') {
        throw syntaxError("a bracket expression cannot contain a slash");
      }
      if (c != '-') {
        member(c);
        first = c;
        continue;
      }
      if (first == 0) {
        throw syntaxError("the character range has no first character");
      }
      if (atEnd() || isNext(']')) {
        regex.append("\\-");
        break;
      }
      char last = glob.charAt(at++);
      if (last < first) {
        throw syntaxError("the character range ends before it starts");
      }
      regex.append('-');
      member(last);
      first = 0;
    }
    if (atEnd()) {
      throw syntaxError("missing ]");
    }
    at++;
    regex.append("]]");
  }

  private void member(char c) {
    if ("\\[]&^-".indexOf(c) >= 0) {
      regex.append('\\');
    }
    regex.append(c);
  }
}
