package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Builds an XML document of elements and text. An empty element is written with an explicit end
 * tag, because the .NET SDK skips whatever follows a self-closing tag. For one thread at a time.
 */
final class XmlDocumentWriter {

  /**
   * The XML namespace of all responses. Alibaba's Java SDK recognizes errors only in this
   * namespace.
   */
  private static final String NAMESPACE = "http://mq.aliyuncs.com/doc/v1";

  private static final int REPLACEMENT = 0xFFFD;

  private final StringBuilder out = new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>");
  private final String root;

  /** Starts the document with its root element. */
  XmlDocumentWriter(String root) {
    this.root = root;
    out.append('<').append(root).append(" xmlns=\"").append(NAMESPACE).append("\">");
  }

  /** Returns whether XML allows the character (XML 1.0, section 2.2). */
  private static boolean canRepresent(int character) {
    return character == '\t'
        || character == '\n'
        || character == '\r'
        || (character >= ' ' && character < Character.MIN_SURROGATE)
        || (character > Character.MAX_SURROGATE && character <= REPLACEMENT)
        || character >= Character.MIN_SUPPLEMENTARY_CODE_POINT;
  }

  /** Returns whether XML can carry the text unchanged. */
  static boolean canRepresent(String text) {
    return text.codePoints().allMatch(XmlDocumentWriter::canRepresent);
  }

  void begin(String name) {
    out.append('<').append(name).append('>');
  }

  void end(String name) {
    out.append("</").append(name).append('>');
  }

  /** Writes an element with text; characters that XML forbids are replaced. */
  void text(String name, String text) {
    begin(name);
    text.codePoints().forEach(this::escaped);
    end(name);
  }

  private void escaped(int character) {
    switch (character) {
      case '&' -> out.append("&amp;");
      case '<' -> out.append("&lt;");
      case '>' -> out.append("&gt;");
      // A parser would treat a literal carriage return as part of a line ending, and drop it.
      case '\r' -> out.append("&#13;");
      default -> out.appendCodePoint(canRepresent(character) ? character : REPLACEMENT);
    }
  }

  /** Ends the document and returns its bytes. */
  byte[] done() {
    end(root);
    return out.toString().getBytes(UTF_8);
  }
}
