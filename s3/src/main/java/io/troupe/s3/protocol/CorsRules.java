package io.troupe.s3.protocol;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** A bucket's rules for cross-origin requests of browsers. */
public record CorsRules(List<Rule> rules) {
  public static final String ROOT = "CORSConfiguration";

  private static final int MAX_RULES = 100;
  private static final Set<String> METHODS = Set.of("GET", "HEAD", "PUT", "POST", "DELETE");
  private static final Pattern VISIBLE_ASCII = Pattern.compile("[!-~]{1,255}");

  /** One rule. An origin and a header may each contain one asterisk. */
  public record Rule(
      Optional<String> id,
      List<String> origins,
      List<String> methods,
      List<String> headers,
      List<String> exposed,
      Optional<String> maxAgeSeconds) {}

  public static CorsRules of(XmlElement configuration) {
    List<Rule> rules = configuration.all("CORSRule").stream().map(CorsRules::rule).toList();
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw XmlElement.malformed("it must have 1 to " + MAX_RULES + " rules");
    }
    return new CorsRules(rules);
  }

  private static Rule rule(XmlElement xml) {
    Rule rule =
        new Rule(
            xml.optional("ID"),
            words(xml, "AllowedOrigin"),
            words(xml, "AllowedMethod"),
            words(xml, "AllowedHeader"),
            words(xml, "ExposeHeader"),
            xml.optional("MaxAgeSeconds").map(String::strip));
    if (rule.origins().isEmpty()
        || rule.methods().isEmpty()
        || !METHODS.containsAll(rule.methods())) {
      throw XmlElement.malformed(
          "a rule needs an origin, and methods among GET, HEAD, PUT, POST and DELETE");
    }
    if (rule.maxAgeSeconds().filter(seconds -> !seconds.matches("[0-9]{1,9}")).isPresent()) {
      throw XmlElement.malformed("MaxAgeSeconds must be a whole number");
    }
    return rule;
  }

  private static List<String> words(XmlElement rule, String name) {
    List<String> words = rule.texts(name).stream().map(String::strip).toList();
    if (!words.stream()
        .allMatch(
            w -> VISIBLE_ASCII.matcher(w).matches() && w.indexOf('*') == w.lastIndexOf('*'))) {
      throw XmlElement.malformed(
          name + " must be ASCII without spaces, and have at most one asterisk");
    }
    return words;
  }

  /**
   * Returns the response headers of the first rule that allows a request; none if there is no such
   * rule.
   *
   * @param requestedHeaders a list with commas, or empty
   */
  public Map<String, String> headersFor(String origin, String method, String requestedHeaders) {
    List<String> requested =
        Arrays.stream(requestedHeaders.split(",", -1))
            .map(String::strip)
            .filter(h -> !h.isEmpty())
            .toList();
    return rules.stream()
        .filter(rule -> rule.methods().contains(method) && matchesAny(rule.origins(), origin))
        .filter(rule -> requested.stream().allMatch(header -> matchesAny(rule.headers(), header)))
        .findFirst()
        .map(rule -> headersOf(rule, origin, requested))
        .orElse(Map.of());
  }

  private static Map<String, String> headersOf(Rule rule, String origin, List<String> requested) {
    boolean allowsAll = rule.origins().contains("*");
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Access-Control-Allow-Origin", allowsAll ? "*" : origin);
    headers.put("Access-Control-Allow-Credentials", allowsAll ? "" : "true");
    headers.put("Access-Control-Allow-Methods", String.join(", ", rule.methods()));
    headers.put("Access-Control-Allow-Headers", String.join(", ", requested));
    headers.put("Access-Control-Expose-Headers", String.join(", ", rule.exposed()));
    headers.put("Access-Control-Max-Age", rule.maxAgeSeconds().orElse(""));
    headers.values().removeIf(String::isEmpty);
    return headers;
  }

  private static boolean matchesAny(List<String> patterns, String text) {
    String lower = text.toLowerCase(Locale.ROOT);
    return patterns.stream()
        .map(pattern -> pattern.toLowerCase(Locale.ROOT).split("\\*", -1))
        .anyMatch(
            sides ->
                sides.length == 1
                    ? lower.equals(sides[0])
                    : lower.startsWith(sides[0])
                        && lower.substring(sides[0].length()).endsWith(sides[1]));
  }

  public XmlWriter toXml() {
    XmlWriter xml = XmlWriter.of(ROOT);
    for (Rule rule : rules) {
      xml.open("CORSRule").addIfPresent("ID", rule.id());
      rule.origins().forEach(origin -> xml.add("AllowedOrigin", origin));
      rule.methods().forEach(method -> xml.add("AllowedMethod", method));
      rule.headers().forEach(header -> xml.add("AllowedHeader", header));
      rule.exposed().forEach(header -> xml.add("ExposeHeader", header));
      xml.addIfPresent("MaxAgeSeconds", rule.maxAgeSeconds()).close();
    }
    return xml;
  }
}
