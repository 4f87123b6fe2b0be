package io.troupe.s3.protocol;

import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** An element of a request document, without attributes and namespaces. */
public record XmlElement(String name, String text, List<XmlElement> children) {
  /** Enough for the list of 10,000 parts with their checksums. */
  public static final int MAX_BYTES = 4 << 20;

  private static final int MAX_DEPTH = 8;
  private static final int MAX_ELEMENTS = 60_000;

  /** Parses a document with the given root element. Document type declarations are refused. */
  public static XmlElement parse(byte[] document, String root) {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    // Decoded here, because the parser would print its complaint about invalid bytes.
    String text = UriEncoding.strictUtf8(document).orElseThrow(() -> malformed("it is not UTF-8"));
    try {
      XMLStreamReader in =
          factory.createXMLStreamReader(new StringReader(text.replaceFirst("^\uFEFF", "")));
      in.nextTag();
      XmlElement parsed = read(in, 1, new AtomicInteger());
      while (in.hasNext()) {
        in.next();
      }
      if (!parsed.name().equals(root)) {
        throw malformed("its root element must be " + root);
      }
      return parsed;
    } catch (XMLStreamException e) {
      throw malformed("it is not well-formed, or has a document type declaration");
    }
  }

  private static XmlElement read(XMLStreamReader in, int depth, AtomicInteger count)
      throws XMLStreamException {
    if (depth > MAX_DEPTH || count.incrementAndGet() > MAX_ELEMENTS) {
      throw malformed("it has more than " + MAX_DEPTH + " levels or " + MAX_ELEMENTS + " elements");
    }
    String name = in.getLocalName();
    StringBuilder text = new StringBuilder();
    List<XmlElement> children = new ArrayList<>();
    while (in.next() != XMLStreamConstants.END_ELEMENT) {
      if (in.isStartElement()) {
        children.add(read(in, depth + 1, count));
      } else if (in.isCharacters() || in.getEventType() == XMLStreamConstants.CDATA) {
        text.append(in.getText());
      }
    }
    return new XmlElement(name, text.toString(), List.copyOf(children));
  }

  public static S3Exception malformed(String cause) {
    return S3Error.MALFORMED_XML.because("the XML document is invalid: " + cause);
  }

  public List<XmlElement> all(String child) {
    return children.stream().filter(c -> c.name().equals(child)).toList();
  }

  public List<String> texts(String child) {
    return all(child).stream().map(XmlElement::text).toList();
  }

  public Optional<String> optional(String child) {
    return texts(child).stream().findFirst();
  }

  public String required(String child) {
    return optional(child).orElseThrow(() -> malformed(name + " lacks " + child));
  }
}
