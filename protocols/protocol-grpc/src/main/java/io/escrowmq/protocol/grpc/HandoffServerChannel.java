package io.escrowmq.protocol.grpc;

import io.netty.channel.AbstractServerChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.channel.local.LocalAddress;
import java.net.SocketAddress;

/**
 * A stand-in server channel on which gRPC's server listens. {@link GrpcListener} accepts and
 * inspects the connections and hands them over, so the gRPC server need not exist before the first
 * connection.
 */
final class HandoffServerChannel extends AbstractServerChannel {

  /** The address to which this channel is bound. */
  static final SocketAddress ADDRESS = new LocalAddress("grpc");

  private final ChannelConfig config = new DefaultChannelConfig(this);
  private volatile boolean open = true;
  private volatile boolean bound;

  /** Hands over a connection that has no event loop yet, or closes it if the server has stopped. */
  void admit(Channel connection) {
    eventLoop()
        .execute(() -> {
          if (isActive()) {
            pipeline().fireChannelRead(connection);
            pipeline().fireChannelReadComplete();
          } else {
            connection.unsafe().closeForcibly();
          }
        });
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public boolean isActive() {
    return open && bound;
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return true;
  }

  @Override
  protected SocketAddress localAddress0() {
    return ADDRESS;
  }

  @Override
  protected void doBind(SocketAddress address) {
    bound = true;
  }

  @Override
  protected void doClose() {
    open = false;
  }

  /** Does nothing, because connections are pushed to this channel. */
  @Override
  protected void doBeginRead() {}
}
