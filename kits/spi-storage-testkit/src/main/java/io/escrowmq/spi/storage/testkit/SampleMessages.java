package io.escrowmq.spi.storage.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/** Messages for tests. */
public final class SampleMessages {

  private static final InetSocketAddress PRODUCER =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 40_000);
  private static final InetSocketAddress SERVER =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 10_911);

  private SampleMessages() {}

  /** Returns a message with the given text as its body. */
  public static Message message(QueueId queue, String text) {
    return builder(queue, text).build();
  }

  /** Returns a message with keys and a unique id. An empty string omits the respective property. */
  public static Message indexed(QueueId queue, String text, String keys, String uniqueId) {
    Map<String, String> properties = new LinkedHashMap<>();
    if (!keys.isEmpty()) {
      properties.put(MessageProperties.KEYS, keys);
    }
    if (!uniqueId.isEmpty()) {
      properties.put(MessageProperties.UNIQUE_KEY, uniqueId);
    }
    return builder(queue, text).propertiesText(MessageProperties.format(properties)).build();
  }

  /** Returns a message with a body of the given size. The content depends only on the size. */
  public static Message sized(QueueId queue, int bodyBytes) {
    byte[] body = new byte[bodyBytes];
    for (int i = 0; i < bodyBytes; i++) {
      body[i] = (byte) (i * 31 + bodyBytes);
    }
    return builder(queue, "").body(body).build();
  }

  /** Returns a builder in which all fields except the properties are set. */
  public static MessageBuilder builder(QueueId queue, String text) {
    return new MessageBuilder()
        .queue(queue)
        .flag(7)
        .bornTimeMs(ManualTimeSource.START_MS - 5)
        .bornHost(PRODUCER)
        .storeHost(SERVER)
        .body(text.getBytes(UTF_8));
  }

  public static String textOf(Message message) {
    return UTF_8.decode(message.body()).toString();
  }

  /**
   * Returns the message without the fields that engines assign, so that a sent message can be
   * compared with a read one.
   */
  public static Message unstamped(Message message) {
    return message.stamped(0, 0, 0);
  }
}
