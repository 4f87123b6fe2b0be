package io.troupe.s3.protocol;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Builds a response document. All values are escaped. */
public final class XmlWriter {
  static final String PROLOG = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

  private final StringBuilder text = new StringBuilder();
  private final Deque<String> open = new ArrayDeque<>();

  private XmlWriter() {}

  public static XmlWriter of(String root) {
    return new XmlWriter().open(root, "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"");
  }

  static XmlWriter withoutNamespace(String root) {
    return new XmlWriter().open(root);
  }

  public XmlWriter open(String name) {
    return open(name, "");
  }

  /** Opens an element with attributes, which must be constant text. */
  public XmlWriter open(String name, String attributes) {
    text.append('<')
        .append(name)
        .append(attributes.isEmpty() ? "" : " ")
        .append(attributes)
        .append('>');
    open.push(name);
    return this;
  }

  public XmlWriter close() {
    text.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Adds an element with text. As in S3, control characters become character references. */
  public XmlWriter add(String name, Object value) {
    open(name);
    for (char c : value.toString().toCharArray()) {
      switch (c) {
        case '&' -> text.append("&amp;");
        case '<' -> text.append("&lt;");
        case '>' -> text.append("&gt;");
        case '"' -> text.append("&quot;");
        default -> {
          if (c < ' ' || c >= 0xfffe) {
            text.append("&#x").append(Integer.toHexString(c)).append(';');
          } else {
            text.append(c);
          }
        }
      }
    }
    return close();
  }

  public XmlWriter addIfPresent(String name, Optional<?> value) {
    value.ifPresent(v -> add(name, v));
    return this;
  }

  /** Closes the open elements, and returns the document without its prolog. */
  public String finish() {
    while (!open.isEmpty()) {
      close();
    }
    return text.toString();
  }
}
