package io.escrowmq.protocol.mqtt;

import static io.escrowmq.dev.mqtt.PacketBytes.bytes;
import static io.escrowmq.dev.mqtt.PacketBytes.lengthPrefixed;
import static io.escrowmq.dev.mqtt.PacketBytes.packet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.PacketDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The reason for the module's own decoder: Netty's decoder turns these malformed packets into valid
 * ones, so no later check could refuse them. Once Netty refuses them, it can replace the decoder.
 */
final class NettyDecoderComparisonTest {

  private static final short ID = 1;

  static List<Arguments> packets() {
    return List.of(
        argumentSet(
            "a second topic alias (3.3.2.3.4)",
            5,
            packet(0x30, "", lengthPrefixed(0x23, (short) 1, 0x23, (short) 2)),
            packet(0x30, "", lengthPrefixed(0x23, (short) 2))),
        argumentSet(
            "a second response topic (3.3.2.3.5)",
            5,
            packet(0x30, "a", lengthPrefixed(8, "x", 8, "y")),
            packet(0x30, "a", lengthPrefixed(8, "y"))),
        argumentSet(
            "reserved subscription options (MQTT-3.8.3-5)",
            5,
            packet(0x82, ID, 0, "a", 0xC1),
            packet(0x82, ID, 0, "a", 1)),
        argumentSet(
            "reserved subscription options in 3.1.1",
            4,
            packet(0x82, ID, "a", 0x41),
            packet(0x82, ID, "a", 1)),
        argumentSet(
            "a padded remaining length (MQTT-1.5.5-1)", 5, bytes(0xC0, 0x80, 0), packet(0xC0)),
        argumentSet(
            "a padded property length (MQTT-1.5.5-1)",
            5,
            packet(0x30, "a", 0x80, 0),
            packet(0x30, "a", 0)),
        argumentSet("a reason code in 3.1.1", 4, packet(0x40, ID, 0), packet(0x40, ID)));
  }

  @ParameterizedTest
  @MethodSource("packets")
  void nettyRepairsWhatTheServerRefuses(int level, byte[] malformed, byte[] valid) {
    assertThat(own(level, valid)).isNotInstanceOf(MqttPacket.Malformed.class);
    assertThat(own(level, malformed)).isInstanceOf(MqttPacket.Malformed.class);
    assertThat(throughNetty(level, malformed)).isEqualTo(throughNetty(level, valid));
  }

  private static Object own(int level, byte[] packet) {
    return receive(level, packet, new PacketDecoder(1 << 16)).readInbound();
  }

  /** Returns the encoding of the message that Netty has decoded. */
  private static byte[] throughNetty(int level, byte[] packet) {
    EmbeddedChannel channel = receive(level, packet, new MqttDecoder(), MqttEncoder.INSTANCE);
    MqttMessage message = channel.readInbound();
    assertThat(message.decoderResult().isSuccess()).isTrue();
    channel.writeOutbound(message);
    ByteBuf encoded = channel.readOutbound();
    byte[] bytes = ByteBufUtil.getBytes(encoded);
    encoded.release();
    return bytes;
  }

  private static EmbeddedChannel receive(int level, byte[] packet, ChannelHandler... handlers) {
    EmbeddedChannel channel = new EmbeddedChannel(handlers);
    channel.writeInbound(
        Unpooled.wrappedBuffer(bytes(new ConnectBuilder(level, "id").bytes(), packet)));
    Object _ = channel.readInbound();
    return channel;
  }
}
