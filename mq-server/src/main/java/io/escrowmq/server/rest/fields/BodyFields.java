package io.escrowmq.server.rest.fields;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.databind.json.JsonMapper;

/**
 * The values that one body has at some paths, as text. A path has several values if it passes an
 * array or a repeated element.
 */
final class BodyFields {
  private static final int MAX_PREFIX_BYTES = 256;

  /** Matches the start of a document in UTF-8 or UTF-16, read as single bytes. */
  private static final Pattern START =
      Pattern.compile("[\\s\\x00\\xEF\\xBB\\xBF\\xFE\\xFF]*+([<{\\[])");

  private final Set<List<String>> paths;
  private final Map<List<String>, List<String>> values = new HashMap<>();

  private BodyFields(Set<List<String>> paths) {
    this.paths = paths;
  }

  /** Returns empty if the body is neither JSON nor XML. */
  static Optional<BodyFields> read(byte[] body, Set<List<String>> paths) {
    Matcher start =
        START.matcher(
            new String(
                body, 0, Math.min(body.length, MAX_PREFIX_BYTES), StandardCharsets.ISO_8859_1));
    if (!start.lookingAt()) {
      return Optional.empty();
    }
    BodyFields fields = new BodyFields(paths);
    try {
      if (start.group(1).equals("<")) {
        fields.readXml(body);
      } else {
        fields.readJson(body);
      }
      return Optional.of(fields);
    } catch (JacksonException | XMLStreamException _) {
      return Optional.empty();
    }
  }

  /** Whether the path has a value other than null, which may be an object. */
  boolean has(List<String> path) {
    return values.containsKey(path);
  }

  List<String> valuesAt(List<String> path) {
    return values.getOrDefault(path, List.of());
  }

  private void readJson(byte[] body) {
    try (JsonParser parser = JsonMapper.shared().createParser(body)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token.isStructEnd() || (token.isScalarValue() && token != JsonToken.VALUE_NULL)) {
          for (List<String> path : paths) {
            if (isAt(parser.streamReadContext(), path)) {
              add(path, token.isScalarValue() ? parser.getString() : null);
            }
          }
        }
      }
    }
  }

  private static boolean isAt(TokenStreamContext innermost, List<String> path) {
    int unmatched = path.size();
    for (TokenStreamContext at = innermost; at != null; at = at.getParent()) {
      if (at.inObject() && (unmatched == 0 || !path.get(--unmatched).equals(at.currentName()))) {
        return false;
      }
    }
    return unmatched <= rootMarks(path);
  }

  /** Returns 1 if the path begins with {@code $}, the root in JSONPath, and otherwise 0. */
  private static int rootMarks(List<String> path) {
    return path.size() > 1 && path.getFirst().equals("$") ? 1 : 0;
  }

  private void readXml(byte[] body) throws XMLStreamException {
    XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    XMLStreamReader reader = factory.createXMLStreamReader(new ByteArrayInputStream(body));
    List<String> open = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    boolean leaf = false;
    while (reader.hasNext()) {
      int event = reader.next();
      if (event == XMLStreamConstants.START_ELEMENT) {
        open.add(reader.getLocalName());
        for (int i = 0; i < reader.getAttributeCount(); i++) {
          open.add("@" + reader.getAttributeLocalName(i));
          closeXmlNode(open, reader.getAttributeValue(i));
        }
        text.setLength(0);
        leaf = true;
      } else if (event == XMLStreamConstants.END_ELEMENT) {
        closeXmlNode(open, leaf ? text.toString().strip() : null);
        leaf = false;
      } else if (event == XMLStreamConstants.CHARACTERS) {
        text.append(reader.getText());
      } else if (event == XMLStreamConstants.DTD) {
        throw new XMLStreamException("document type declarations are not read");
      }
    }
  }

  /**
   * A path may omit outer elements, because documents such as ISO 20022 payments are deeply nested.
   */
  private void closeXmlNode(List<String> open, @Nullable String value) {
    for (List<String> path : paths) {
      List<String> names = path.subList(rootMarks(path), path.size());
      if (open.subList(Math.max(0, open.size() - names.size()), open.size()).equals(names)) {
        add(path, value);
      }
    }
    open.removeLast();
  }

  private void add(List<String> path, @Nullable String value) {
    List<String> known = values.computeIfAbsent(path, _ -> new ArrayList<>());
    if (value != null) {
      known.add(value);
    }
  }
}
