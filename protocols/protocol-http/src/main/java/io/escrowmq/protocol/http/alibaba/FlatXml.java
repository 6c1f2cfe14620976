package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.access.ForeignText;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * An XML document in the only form that the SDKs send: a root element whose children contain only
 * text. A document with a DTD is rejected, so that it can neither expand entities nor load external
 * content. Immutable.
 */
final class FlatXml {

  private static final int MAX_ELEMENTS = 1_000;

  private static final int DECLARATION_BYTES = 200;
  private static final Pattern DECLARED_ENCODING =
      Pattern.compile("<\\?xml\\s[^>]*encoding\\s*=\\s*[\"']([^\"']*)");

  // The byte-order marks, written with one character per byte.
  private static final String UTF_8_MARK = "\357\273\277";
  private static final List<String> UTF_16_MARKS = List.of("\376\377", "\377\376");

  private final List<Element> elements;

  private record Element(String name, String text) {}

  private FlatXml(List<Element> elements) {
    this.elements = elements;
  }

  /**
   * Parses a document.
   *
   * @param root the name of the root element
   * @throws BrokerException if the document has another form
   */
  static FlatXml read(String root, ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try {
      return new FlatXml(elements(root, strict().createXMLStreamReader(characters(bytes))));
    } catch (XMLStreamException e) {
      throw refused("The body is not valid XML: " + e.getMessage());
    }
  }

  /**
   * Decodes the bytes for the parser. The parser must not decode them itself: it prints a line to
   * standard error for each document with an invalid byte, which would let clients flood the
   * server's output.
   */
  private static Reader characters(byte[] bytes) {
    String start = new String(bytes, 0, Math.min(bytes.length, DECLARATION_BYTES), ISO_8859_1);
    int from = start.startsWith(UTF_8_MARK) ? UTF_8_MARK.length() : 0;
    return new InputStreamReader(
        new ByteArrayInputStream(bytes, from, bytes.length - from), encoding(start).newDecoder());
  }

  /**
   * Detects the encoding from the byte order mark, or else from the declaration (XML 1.0, section
   * 4.3.3).
   */
  private static Charset encoding(String start) {
    if (UTF_16_MARKS.stream().anyMatch(start::startsWith)) {
      return UTF_16;
    }
    Matcher declared = DECLARED_ENCODING.matcher(start);
    if (!declared.lookingAt()) {
      return UTF_8;
    }
    try {
      return Charset.forName(declared.group(1));
    } catch (IllegalArgumentException _) {
      throw refused("The body has the unknown encoding '" + declared.group(1) + "'");
    }
  }

  /** Creates a new factory each time, because factories are not guaranteed to be thread-safe. */
  private static XMLInputFactory strict() {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    factory.setProperty("jdk.xml.dtd.support", "deny");
    // The entity size limits are disabled. Without a DTD only the predefined entities such as &lt;
    // exist, and a valid text may contain many of them.
    factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
    factory.setProperty("jdk.xml.totalEntitySizeLimit", "0");
    return factory;
  }

  private static List<Element> elements(String root, XMLStreamReader in) throws XMLStreamException {
    // The parser enforces the flat form: nextTag throws on text, and getElementText on an element.
    int first = in.nextTag();
    if (first != XMLStreamConstants.START_ELEMENT || !in.getLocalName().equals(root)) {
      throw refused("The root element of the body is not '" + root + "'");
    }
    List<Element> elements = new ArrayList<>();
    while (in.nextTag() == XMLStreamConstants.START_ELEMENT) {
      if (elements.size() == MAX_ELEMENTS) {
        throw refused("The body has more than " + MAX_ELEMENTS + " elements");
      }
      elements.add(new Element(in.getLocalName(), in.getElementText()));
    }
    while (in.hasNext()) {
      int _ = in.next();
    }
    return List.copyOf(elements);
  }

  static BrokerException refused(String reason) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER,
        ForeignText.inOneLine(reason),
        "See docs/reference/http.md for the features of Alibaba's SDKs that are supported.");
  }

  /** Returns the text of every element with this name. */
  List<String> all(String name) {
    return elements.stream().filter(it -> it.name().equals(name)).map(Element::text).toList();
  }

  /** Returns the text of an element that may occur at most once. */
  Optional<String> one(String name) {
    List<String> all = all(name);
    if (all.size() > 1) {
      throw refused("The body has '" + name + "' " + all.size() + " times");
    }
    return all.stream().findFirst();
  }

  /** Rejects elements with other names, which would otherwise be silently ignored. */
  FlatXml only(Set<String> names) {
    for (Element element : elements) {
      if (!names.contains(element.name())) {
        throw refused(
            "The body has an element '"
                + element.name()
                + "' that is not supported here; supported elements: "
                + String.join(", ", new TreeSet<>(names)));
      }
    }
    return this;
  }
}
