package io.escrowmq.device.topics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.DeviceEnvelope;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Converts messages of other protocols, with arbitrary properties, to device messages. */
final class StoredFormTest {

  static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  private static DeviceMessage of(Map<String, String> properties, int systemFlag, byte[] body) {
    Message message =
        new MessageBuilder()
            .queue(new QueueId("t", 0))
            .bornHost(ADDRESS)
            .storeHost(ADDRESS)
            .systemFlag(systemFlag)
            .propertiesText(MessageProperties.format(properties))
            .body(body)
            .build();
    return DeviceMessageCodec.of(message, DevicePaths.pathOf(message).orElseThrow())
        .deviceMessage();
  }

  /**
   * Checks that arbitrary bytes as envelope, tag, property and compressed body give a message that
   * every client accepts.
   */
  static void check(byte[] bytes) {
    byte[] some = Arrays.copyOf(bytes, Math.min(bytes.length, 2_000));
    String text = new String(some, UTF_8);
    DeviceMessage message =
        of(
            Map.of(
                "EMQ_DEVICE", Base64.getEncoder().encodeToString(some), "TAGS", text, "own", text),
            MessageFormat.FLAG_COMPRESSED,
            some);

    assertThat(message.qos()).isBetween(0, 2);
    assertThat(message.path()).doesNotContain("+", "#");
    assertThat(
            (message.path() + message.publishProperties())
                .codePoints()
                .allMatch(DevicePaths::isPrintable))
        .isTrue();
  }

  @Test
  void anEnvelopeMayBeCutOrChangedAnywhere() {
    PublishProperties publishProperties =
        new PublishProperties(
            1, true, "t", "r", Bytes.utf8("c"), List.of(new PublishProperties.Property("n", "v")));
    byte[] whole =
        new DeviceEnvelope(1, true, 2, publishProperties).write(new ByteWriter()).toArray();
    for (int at = 0; at < whole.length; at++) {
      check(Arrays.copyOf(whole, at));
      for (int value : List.of(0, (int) '#', 0xFF)) {
        byte[] changed = whole.clone();
        changed[at] = (byte) value;
        check(changed);
      }
    }
  }

  @Test
  void bodiesOfRocketMqAreUnpackedOrSayHowTheyArePacked() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(packed)) {
      out.write(new byte[5000]);
    }
    byte[] zstd = {0x28, (byte) 0xB5, 0x2F, (byte) 0xFD, 1};

    assertThat(of(Map.of(), MessageFormat.FLAG_COMPRESSED, packed.toByteArray()).payload())
        .isEqualTo(ByteBuffer.allocate(5000));
    assertThat(of(Map.of(), MessageFormat.FLAG_COMPRESSED, zstd).publishProperties().properties())
        .containsExactly(new PublishProperties.Property("mq-packed", "zstd"));
  }

  @ParameterizedTest
  @CsvSource({
    "plant/7/temp,plant,7/temp",
    "plant,plant,''",
    "plant/,plant,+",
    "/a,%00,a",
    "ü.1/ü,%C3%BC%2E1,ü",
    "%DLQ%g,%25DLQ%25g,''"
  })
  void aPathIsATopicAndATag(String path, String topic, String tag) {
    assertThat(List.of(DevicePaths.topicOf(path), DevicePaths.tagOf(path)))
        .containsExactly(topic, tag);
    assertThat(DevicePaths.pathOf(DevicePaths.levelOf(topic).orElseThrow(), tag)).isEqualTo(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"%RETRY%g", "%DLQ%g", "space%topic", "%41", "%2e", "a%2Fb", "%2B", "%FF"})
  void someTopicsHaveNoPath(String topic) {
    assertThat(DevicePaths.levelOf(topic)).isEmpty();
  }
}
