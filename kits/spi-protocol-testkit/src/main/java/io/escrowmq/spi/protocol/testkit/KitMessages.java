package io.escrowmq.spi.protocol.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.TimeSource;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Creates a test message of each {@link MessageKind}. Each body starts with a line of text, the
 * title, by which a test recognizes the message.
 */
final class KitMessages {

  private static final char TITLE_END = '\n';
  private static final Duration DELAY = Duration.ofMillis(1_500);
  private static final int LONG_BYTES = 20_000;

  /**
   * Bytes for the body of a plain test message: invalid UTF-8, and bytes that break line-based
   * protocols or C strings.
   */
  private static final byte[] RAW = {0, (byte) 0xFF, (byte) 0xC0, '\r', '\n', 0x1A, '"', '%', 0};

  private KitMessages() {}

  static PlainMessage plain(String topic, String title) {
    return PlainMessage.of(topic, (title + TITLE_END).getBytes(UTF_8));
  }

  /** Returns a message of the given kind, exactly as it must arrive. */
  static PlainMessage of(MessageKind kind, String topic, String title) {
    return switch (kind) {
      case PLAIN -> PlainMessage.of(topic, raw(title));
      case LONG -> plain(topic, title + TITLE_END + "long ".repeat(LONG_BYTES / 5));
      case DESCRIBED, BATCHED, TRANSACTIONAL -> described(plain(topic, title));
      case ORDERED -> plain(topic, title).withOrderingKey("顧客 7");
      case DELAYED ->
          plain(topic, title).withDeliverAtMs(TimeSource.system().nowMs() + DELAY.toMillis());
    };
  }

  private static PlainMessage described(PlainMessage message) {
    return message
        .withTag("größe")
        .withKeys(List.of("order-4711", "注文", "заказ"))
        .withProperties(
            Map.of(
                "colour", "red = #f00; \"50%\" & more, \\ and /",
                "اللون", "أحمر",
                "emoji", "🦊 and 👩‍🚀",
                "blank", " x ",
                "traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                "tracestate", "kit=1,other=two"));
  }

  private static byte[] raw(String title) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.writeBytes((title + TITLE_END).getBytes(UTF_8));
    body.writeBytes(RAW);
    return body.toByteArray();
  }

  static String title(ByteBuffer body) {
    String text = UTF_8.decode(body.duplicate()).toString();
    return text.substring(0, Math.max(0, text.indexOf(TITLE_END)));
  }
}
