package io.escrowmq.commandline.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.commandline.text.TerminalText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.zip.InflaterInputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Formats the messages of a topic for the output.
 *
 * @param terminal whether the output is a terminal, which must not receive control characters
 */
record MessageFormatter(String topic, Format format, boolean terminal) {

  private static final JsonMapper JSON = new JsonMapper();

  /** A longer body stays compressed, because the server would not accept it uncompressed. */
  private static final int MAX_BODY_BYTES = 4 << 20;

  /** The formats of the output. */
  enum Format {
    TEXT,
    JSONL,
    BODY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A message's body.
   *
   * @param packed the compression that the bytes still have; empty for none
   */
  private record Body(ByteBuffer bytes, String packed) {

    static Body of(JsonNode message) {
      byte[] stored = Base64.getDecoder().decode(message.path("bodyBase64").asString());
      String packed = message.path("packed").asString("");
      return (packed.equals("zlib") ? inflate(stored) : Optional.<byte[]>empty())
          .map(plain -> new Body(ByteBuffer.wrap(plain), ""))
          .orElseGet(() -> new Body(ByteBuffer.wrap(stored), packed));
    }

    private static Optional<byte[]> inflate(byte[] stored) {
      try (InflaterInputStream in = new InflaterInputStream(new ByteArrayInputStream(stored))) {
        // An empty result counts as a failure, because it may mean that the data needs a preset
        // dictionary.
        return Optional.of(in.readNBytes(MAX_BODY_BYTES + 1))
            .filter(plain -> plain.length > 0 && plain.length <= MAX_BODY_BYTES);
      } catch (IOException _) {
        return Optional.empty(); // not zlib after all: the stored bytes are written
      }
    }

    /** Returns the body if it is UTF-8 whose only control characters are tabs and line breaks. */
    Optional<String> text() {
      try {
        return Optional.of(UTF_8.newDecoder().decode(bytes.duplicate()).toString())
            .filter(text -> packed.isEmpty() && text.chars().noneMatch(Body::isBinary));
      } catch (CharacterCodingException _) {
        return Optional.empty();
      }
    }

    private static boolean isBinary(int character) {
      return Character.isISOControl(character) && "\t\r\n".indexOf(character) < 0;
    }

    String base64() {
      return Base64.getEncoder().encodeToString(copy(0));
    }

    /** Returns the bytes, followed by a number of zero bytes. */
    byte[] copy(int extra) {
      byte[] copy = new byte[bytes.remaining() + extra];
      bytes.get(0, copy, 0, bytes.remaining());
      return copy;
    }

    String readable() {
      return text().orElseGet(() -> "(" + (packed + " base64) ").stripLeading() + base64());
    }
  }

  /**
   * Returns a message's output, including the line break.
   *
   * @param message as the REST API returns it
   * @param broker empty unless the cluster has several brokers
   */
  byte[] format(JsonNode message, String broker) {
    Body body = Body.of(message);
    if (format == Format.BODY && !terminal) {
      byte[] line = body.copy(1);
      line[line.length - 1] = '\n';
      return line;
    }
    String line =
        switch (format) {
          case TEXT -> TerminalText.singleLine(heading(message, broker)) + "  " + body.readable();
          case JSONL -> json(message, broker, body);
          case BODY -> body.readable();
        };
    return (TerminalText.escape(line) + "\n").getBytes(UTF_8);
  }

  /** {@code MessageReader} recognizes this output by its first four members. */
  private String json(JsonNode message, String broker, Body body) {
    ObjectNode line = JSON.createObjectNode().put("topic", topic);
    List.of("queue", "offset", "uniqueId").forEach(name -> line.set(name, message.path(name)));
    if (!broker.isEmpty()) {
      line.put("broker", broker);
    }
    for (String name : List.of("storedAt", "attempt", "keys", "tag", "orderingKey", "properties")) {
      JsonNode value = message.path(name);
      if (value.isContainer() ? !value.isEmpty() : !value.asString("").isEmpty()) {
        line.set(name, value);
      }
    }
    if (!body.packed().isEmpty()) {
      line.put("packed", body.packed());
    }
    body.text()
        .ifPresentOrElse(
            text -> line.put("body", text), () -> line.put("bodyBase64", body.base64()));
    return JSON.writeValueAsString(line);
  }

  private static String heading(JsonNode message, String broker) {
    StringBuilder heading = new StringBuilder(message.path("storedAt").asString()).append("  ");
    heading.append(broker.isEmpty() ? "" : broker + "/");
    heading.append(message.path("queue")).append(':').append(message.path("offset"));
    message.path("keys").forEach(key -> heading.append(" key=").append(key.asString()));
    String tag = message.path("tag").asString("");
    heading.append(tag.isEmpty() ? "" : " tag=" + tag);
    message
        .path("properties")
        .forEachEntry(
            (name, value) -> heading.append(' ').append(name).append('=').append(value.asString()));
    return heading.toString();
  }
}
