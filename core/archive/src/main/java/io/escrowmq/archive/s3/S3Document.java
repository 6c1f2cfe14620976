package io.escrowmq.archive.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.XMLConstants;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Node;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** An element of an XML response. Not thread-safe. */
record S3Document(Node element) {

  static final int MAX_BYTES = 4 << 20;

  /** Returns the root element; empty if the body is not XML, such as a proxy's error page. */
  static Optional<S3Document> parse(byte[] body) {
    try {
      DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultNSInstance();
      factory.setFeature(XMLConstants.FEATURE_SECURE_PROCESSING, true);
      factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      DocumentBuilder parser = factory.newDocumentBuilder();
      parser.setErrorHandler(new DefaultHandler());
      return Optional.of(
          new S3Document(parser.parse(new ByteArrayInputStream(body)).getDocumentElement()));
    } catch (SAXException | IOException _) {
      return Optional.empty();
    } catch (ParserConfigurationException e) {
      throw new IllegalStateException("the JDK's XML parser lacks a standard feature", e);
    }
  }

  List<S3Document> children(String name) {
    List<S3Document> children = new ArrayList<>();
    for (Node child = element.getFirstChild(); child != null; child = child.getNextSibling()) {
      if (name.equals(child.getLocalName())) {
        children.add(new S3Document(child));
      }
    }
    return children;
  }

  /** Returns the text of the first child with this name, or an empty string. */
  String text(String name) {
    return children(name).stream().findFirst().map(it -> it.element.getTextContent()).orElse("");
  }
}
