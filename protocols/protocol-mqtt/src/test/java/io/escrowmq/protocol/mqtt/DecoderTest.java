package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.PacketDecoder;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The decoder, with packets that are split at any byte and with malformed input. */
final class DecoderTest {

  private static byte[] conversation(int level) {
    Object none = level == 5 ? 0 : new byte[0];
    Object properties =
        level == 5
            ? PacketBytes.lengthPrefixed(
                1, 1, 2, 60L, 3, "t", 8, "r", 9, "c", 0x23, (short) 1, 0x26, "n", "ü")
            : none;
    return PacketBytes.bytes(
        new ConnectBuilder(level, "id")
            .durable()
            .keepAlive(9)
            .will("w", "x", true, 0x18, 5L)
            .as("u", "p")
            .bytes(),
        PacketBytes.packet(0x3D, "a/ü", (short) 1, properties, new byte[200]),
        PacketBytes.packet(0x30, "a", none),
        PacketBytes.packet(0x40, (short) 2),
        PacketBytes.packet(0x50, (short) 3),
        PacketBytes.packet(0x62, (short) 4),
        PacketBytes.packet(0x70, (short) 5),
        PacketBytes.packet(0x82, (short) 6, none, "a/#", 1, "$share/g/b", 2),
        PacketBytes.packet(0xA2, (short) 7, none, "a/#"),
        PacketBytes.packet(0xC0),
        PacketBytes.packet(0xE0));
  }

  /** Decodes bytes that arrive in pieces, which end at the given offsets. */
  private static List<Object> decode(byte[] bytes, IntStream ends) {
    EmbeddedChannel channel = new EmbeddedChannel(new PacketDecoder(1 << 16));
    int from = 0;
    for (int end : IntStream.concat(ends, IntStream.of(bytes.length)).toArray()) {
      channel.writeInbound(Unpooled.copiedBuffer(bytes, from, end - from));
      from = end;
    }
    channel.finish();
    return channel.inboundMessages().stream()
        .map(it ->
            it instanceof MqttPacket.Malformed malformed ? malformed.mqttException().text() : it)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void packetsMayBeSplitAtEveryByte(int level) {
    byte[] bytes = conversation(level);
    List<Object> whole = decode(bytes, IntStream.empty());

    assertThat(whole).hasSize(11).allMatch(MqttPacket.class::isInstance);
    for (int at = 1; at < bytes.length; at++) {
      assertThat(decode(bytes, IntStream.of(at))).as("split at %s", at).isEqualTo(whole);
    }
    assertThat(decode(bytes, IntStream.range(1, bytes.length))).isEqualTo(whole);
  }

  @Test
  void anyByteMayBeAnotherOne() {
    byte[] bytes = conversation(5);
    for (int at = 0; at < bytes.length; at++) {
      for (int value : List.of(0, 0x7F, 0x80, 0xFF)) {
        byte[] changed = bytes.clone();
        changed[at] = (byte) value;
        check(changed);
      }
    }
  }

  /**
   * Checks that the decoder does not throw, gives the same result for any split, and emits nothing
   * after a malformed packet.
   */
  static void check(byte[] bytes) {
    List<Object> whole = decode(bytes, IntStream.empty());

    assertThat(decode(bytes, IntStream.iterate(3, at -> at < bytes.length, at -> at + 3)))
        .isEqualTo(whole);
    assertThat(whole.subList(0, Math.max(0, whole.size() - 1)))
        .allMatch(MqttPacket.class::isInstance);
  }
}
