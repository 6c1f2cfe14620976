package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.bodies.BodyPreview;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message.
 *
 * @param uniqueId the id that the producer assigned; empty if there is none
 * @param orderingKey absent if the message has none
 * @param reconsumeTimes the number of failed attempts before this copy of the message was stored
 * @param properties absent in lists
 * @param bodyBytes the length of the body
 * @param bodyEncoding {@code utf-8} or {@code base64}; absent without {@code body}
 * @param body the whole body as text, or in Base64 if it is compressed or not UTF-8; only for a
 *     message that was found by key or id
 * @param offsetMessageId the id that the broker assigned: its address and the position
 * @param broker only in a list that combines several brokers
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record MessageView(
    String topic,
    int queue,
    long offset,
    long position,
    String uniqueId,
    String tags,
    List<String> keys,
    @Nullable String orderingKey,
    Instant bornAt,
    String bornHost,
    Instant storedAt,
    int reconsumeTimes,
    @Nullable Map<String, String> properties,
    int bodyBytes,
    @Nullable String bodyEncoding,
    @Nullable String body,
    BodyPreview preview,
    String offsetMessageId,
    @Nullable String broker) {

  /** Returns the short form for lists, with enough of the body to tell messages apart. */
  static MessageView inList(Message message) {
    return of(message, null, null, null, BodyPreview.LIST_PREVIEW_BYTES);
  }

  /** Returns the detailed form, with the properties and a longer preview of the body. */
  static MessageView detailed(Message message) {
    return of(message, properties(message), null, null, BodyPreview.SINGLE_PREVIEW_BYTES);
  }

  /** Returns the form with the properties and the whole body. */
  static MessageView withBody(Message message) {
    boolean compressed = (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0;
    String text = compressed ? null : utf8(message.body());
    return of(
        message,
        properties(message),
        text == null ? "base64" : "utf-8",
        text == null ? base64(message.body()) : text,
        BodyPreview.LIST_PREVIEW_BYTES);
  }

  MessageView on(String brokerName) {
    return new MessageView(
        topic,
        queue,
        offset,
        position,
        uniqueId,
        tags,
        keys,
        orderingKey,
        bornAt,
        bornHost,
        storedAt,
        reconsumeTimes,
        properties,
        bodyBytes,
        bodyEncoding,
        body,
        preview,
        offsetMessageId,
        brokerName);
  }

  private static Map<String, String> properties(Message message) {
    return MessageProperties.parse(message.propertiesText());
  }

  private static MessageView of(
      Message message,
      @Nullable Map<String, String> properties,
      @Nullable String bodyEncoding,
      @Nullable String body,
      int previewBytes) {
    return new MessageView(
        message.topic(),
        message.queue(),
        message.queueOffset(),
        message.position(),
        message.uniqueKey().orElse(""),
        message.tags().orElse(""),
        message.keys(),
        message.property(PropertyNames.ORDERING_KEY).orElse(null),
        Instant.ofEpochMilli(message.bornTimeMs()),
        message.bornHost().getHostString(),
        Instant.ofEpochMilli(message.storeTimeMs()),
        message.reconsumeTimes(),
        properties,
        message.bodyLength(),
        bodyEncoding,
        body,
        BodyPreview.of(message, previewBytes),
        offsetMessageId(message),
        null);
  }

  private static String offsetMessageId(Message message) {
    HexFormat hex = HexFormat.of().withUpperCase();
    InetSocketAddress host = message.storeHost();
    return hex.formatHex(host.getAddress().getAddress())
        + hex.toHexDigits(host.getPort())
        + hex.toHexDigits(message.position());
  }

  private static @Nullable String utf8(ByteBuffer body) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(body).toString();
    } catch (CharacterCodingException e) {
      return null; // not text
    }
  }

  private static String base64(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }
}
