package io.escrowmq.protocol.http.alibaba;

import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A message that a producer sends.
 *
 * @param checkAfterSeconds present for a half message: the delay until its first check-back
 * @param bodyMd5 the digest of the body as it was sent
 */
public record AlibabaSendRequest(
    PlainMessage message, OptionalLong checkAfterSeconds, String bodyMd5) {

  static final String MESSAGE = "Message";
  static final String BODY = "MessageBody";
  static final String TAG = "MessageTag";
  static final String PROPERTIES = "Properties";

  private static final long MAX_CHECK_SECONDS = Duration.ofDays(7).toSeconds();

  /**
   * Parses a send request.
   *
   * @throws io.escrowmq.spi.protocol.BrokerException if the request is invalid
   */
  public static AlibabaSendRequest read(String topic, ByteBuffer xml) {
    FlatXml request = FlatXml.read(MESSAGE, xml).only(Set.of(BODY, TAG, PROPERTIES));
    String text =
        request.one(BODY).orElseThrow(() -> FlatXml.refused("The message has no '" + BODY + "'"));
    Map<String, String> properties = AlibabaPropertyCodec.read(request.one(PROPERTIES).orElse(""));
    OptionalLong checkAfter =
        number(properties.remove(AlibabaPropertyCodec.CHECK_AFTER), MAX_CHECK_SECONDS);
    OptionalLong deliverAt =
        number(properties.remove(AlibabaPropertyCodec.DELIVER_AT), Long.MAX_VALUE);
    String keys = properties.remove(AlibabaPropertyCodec.KEYS);
    String orderingKey = properties.remove(AlibabaPropertyCodec.ORDERING_KEY);
    ByteBuffer body = XmlMessageBody.bytes(text, properties.remove(XmlMessageBody.ENCODING));
    return new AlibabaSendRequest(
        new PlainMessage(
            topic,
            body,
            request.one(TAG).orElse(""),
            keys == null ? List.of() : List.of(keys),
            orderingKey == null ? "" : orderingKey,
            deliverAt.orElse(0),
            properties),
        checkAfter,
        XmlMessageBody.md5(text));
  }

  /** Returns the request with the trace context of its HTTP headers. */
  public AlibabaSendRequest with(TraceHeaders trace) {
    return new AlibabaSendRequest(trace.applyTo(message), checkAfterSeconds, bodyMd5);
  }

  private static OptionalLong number(@Nullable String text, long max) {
    if (text == null) {
      return OptionalLong.empty();
    }
    if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) > max) {
      throw FlatXml.refused(
          "A time property is '" + text + "', but must be a whole number from 0 to " + max);
    }
    return OptionalLong.of(Long.parseLong(text));
  }

  /**
   * Returns the producer group for the transactions of a topic, because the SDKs send no group when
   * they begin one.
   */
  public static String producerGroup(String topic) {
    return "HTTP_" + topic;
  }

  /** Builds the request that stores or holds the message; see {@link PlainMessage#request}. */
  public SendRequest request(String clientId, InetSocketAddress from, long nowMs) {
    String group = producerGroup(message.topic());
    if (checkAfterSeconds.isEmpty()) {
      return message.request(group, clientId, from, nowMs);
    }
    SendRequest half = message.halfRequest(group, clientId, from, nowMs);
    String seconds = Long.toString(checkAfterSeconds.getAsLong());
    return half.toBuilder()
        .contents(
            MessageProperties.append(
                half.propertiesText(), MessageProperties.CHECK_IMMUNITY_SECONDS, seconds),
            half.body())
        .build();
  }

  /** Serializes the response, which for a half message includes the handle for deciding it. */
  public byte[] answer(SendReceipt receipt) {
    XmlDocumentWriter xml = new XmlDocumentWriter(MESSAGE);
    xml.text("MessageId", receipt.uniqueKey());
    xml.text("MessageBodyMD5", bodyMd5);
    if (checkAfterSeconds.isPresent()) {
      xml.text(ReceiptFault.RECEIPT, HalfMessageDecider.handle(receipt));
    }
    return xml.done();
  }
}
