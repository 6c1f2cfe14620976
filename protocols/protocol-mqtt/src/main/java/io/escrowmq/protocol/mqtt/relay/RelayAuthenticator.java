package io.escrowmq.protocol.mqtt.relay;

import io.escrowmq.device.topics.runtime.DeviceRandomness;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs on the device broker and admits a connection only if a server of the cluster proves that it
 * is relaying the connection.
 */
public final class RelayAuthenticator extends ByteToMessageDecoder {

  private final byte[] key;
  private final byte[] challenge;
  private final PeerFaultLog faults;
  private final Consumer<InetSocketAddress> proven;

  /**
   * Creates the handler for one connection.
   *
   * @param proven receives the client's address
   */
  public RelayAuthenticator(
      byte[] key,
      DeviceRandomness random,
      PeerFaultLog faults,
      Consumer<InetSocketAddress> proven) {
    this.key = key.clone();
    this.challenge = random.bytes(RelayProof.CHALLENGE_BYTES);
    this.faults = faults;
    this.proven = proven;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    var _ = context.writeAndFlush(Unpooled.copiedBuffer(challenge));
    context.fireChannelActive();
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    Optional<InetSocketAddress> client = Optional.empty();
    if (RelayProof.isValidFirstByte(in.getByte(in.readerIndex()))) {
      if (in.readableBytes() < RelayProof.BYTES) {
        return;
      }
      client =
          RelayProof.check(key, challenge, ByteBufUtil.getBytes(in.readSlice(RelayProof.BYTES)));
    }
    if (client.isPresent()) {
      proven.accept(client.get());
      context.pipeline().remove(this);
      return;
    }
    faults.report(
        PeerFaultLog.Kind.MALFORMED,
        context.channel().remoteAddress(),
        "this port is for the servers of the cluster; devices connect to escrowmq.mqtt.port");
    in.skipBytes(in.readableBytes());
    var _ = context.close();
  }
}
