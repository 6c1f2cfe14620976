package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.mqtt.wire.MqttException;
import io.escrowmq.protocol.mqtt.wire.PacketDecoder;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.protocol.net.FrameMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for received bytes that are not yet a complete packet, whether they are buffered in a
 * TLS record, a WebSocket frame or the decoder. Queued packets are counted too.
 */
final class InboundByteCounter extends ChannelInboundHandlerAdapter {

  /**
   * The maximum number of bytes buffered before authentication: enough for a CONNECT and the
   * handshakes before it.
   */
  private static final int MAX_UNAUTHENTICATED_BYTES = 2 * PacketDecoder.MAX_CONNECT_BYTES;

  private final MqttContext mqttContext;
  private final FrameMemory.ListenerView memory;
  private final MqttClientState mqttClientState;
  private final PacketDecoder decoder;
  private final MqttConnection connection;
  private FrameMemory.@Nullable Reservation reservation;
  private long unfinished;

  /** The size of the complete packets that wait to be processed. */
  private long waiting;

  InboundByteCounter(
      MqttContext mqttContext,
      FrameMemory.ListenerView memory,
      MqttClientState mqttClientState,
      PacketDecoder decoder,
      MqttConnection connection) {
    this.mqttContext = mqttContext;
    this.memory = memory;
    this.mqttClientState = mqttClientState;
    this.decoder = decoder;
    this.connection = connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    mqttClientState.lastReadNanos = mqttContext.time().nanos();
    long packets = decoder.packets();
    unfinished += ((ByteBuf) bytes).readableBytes();
    context.fireChannelRead(bytes);
    if (reservation == null) {
      reservation =
          memory.newReservation(
              mqttClientState.address.getAddress(), mqttClientState::isAuthenticated);
    }
    if (decoder.packets() != packets) {
      waiting = connection.hasBacklog() ? waiting + unfinished - decoder.unfinishedBytes() : 0;
      unfinished = decoder.unfinishedBytes();
      reservation.shrinkTo(unfinished + waiting);
    }
    if (!mqttClientState.isAuthenticated() && unfinished > MAX_UNAUTHENTICATED_BYTES) {
      connection.closeForViolation(
          new MqttException(
              ReasonCode.PACKET_TOO_LARGE, unfinished + " bytes were received without a CONNECT"));
    } else if (context.channel().isActive() && !reservation.reserve(unfinished + waiting)) {
      connection.closeForViolation(
          new MqttException(
              ReasonCode.BUSY,
              "there is currently no memory for a large packet ("
                  + MqttSettings.PREFIX
                  + ".max-unfinished-size)"));
    }
  }

  /** Releases the memory of the queued packets, once all have been processed. */
  void caughtUp() {
    if (waiting > 0 && reservation != null) {
      waiting = 0;
      reservation.shrinkTo(unfinished);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (reservation != null) {
      reservation.free();
    }
    context.fireChannelInactive();
  }
}
