package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.mqtt.wire.PacketDecoder;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.protocol.mqtt.wire.Violation;
import io.escrowmq.protocol.net.FrameMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for received bytes that are not yet a complete packet, whether they are buffered in a TLS record, a WebSocket frame or the decoder. Queued packets are counted too.
 */
final class Intake extends ChannelInboundHandlerAdapter {

  /**
   * Enough for a CONNECT and the handshakes before it.
   */
  private static final int MOST_OF_A_STRANGER = 2 * PacketDecoder.MOST_CONNECT_BYTES;

  private final MqttNode node;
  private final FrameMemory.Part memory;
  private final Client client;
  private final PacketDecoder decoder;
  private final Connection connection;
  private FrameMemory.@Nullable Share share;
  private long unfinished;

  /**
   * The size of the complete packets that wait to be processed.
   */
  private long waiting;

  Intake(
      MqttNode node,
      FrameMemory.Part memory,
      Client client,
      PacketDecoder decoder,
      Connection connection) {
    this.node = node;
    this.memory = memory;
    this.client = client;
    this.decoder = decoder;
    this.connection = connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    client.heardNanos = node.time().nanos();
    long packets = decoder.packets();
    unfinished += ((ByteBuf) bytes).readableBytes();
    context.fireChannelRead(bytes);
    if (share == null) {
      share = memory.share(client.address.getAddress(), client::isKnown);
    }
    if (decoder.packets() != packets) {
      waiting = connection.hasBacklog() ? waiting + unfinished - decoder.unfinishedBytes() : 0;
      unfinished = decoder.unfinishedBytes();
      share.keep(unfinished + waiting);
    }
    if (!client.isKnown() && unfinished > MOST_OF_A_STRANGER) {
      connection.violated(
          new Violation(Reason.PACKET_TOO_LARGE, unfinished + " bytes were received without a CONNECT"));
    } else if (context.channel().isActive() && !share.hold(unfinished + waiting)) {
      connection.violated(
          new Violation(
              Reason.BUSY,
              "there is currently no memory for a large packet ("
                  + MqttSettings.PREFIX
                  + ".max-unfinished-size)"));
    }
  }

  /**
   * Releases the memory of the queued packets, once all have been processed.
   */
  void caughtUp() {
    if (waiting > 0 && share != null) {
      waiting = 0;
      share.keep(unfinished);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (share != null) {
      share.free();
    }
    context.fireChannelInactive();
  }
}
