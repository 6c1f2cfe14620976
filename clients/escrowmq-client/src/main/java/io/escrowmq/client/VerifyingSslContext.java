package io.escrowmq.client;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslHandler;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.Future;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.rocketmq.remoting.RemotingClient;
import org.apache.rocketmq.remoting.netty.NettyRemotingAbstract;

/**
 * Makes one official client verify the servers' certificates and host names. That client's own
 * settings apply to the whole JVM, trust any certificate by default, and never compare the host
 * (source: {@code TlsHelper} and {@code NettyRemotingClient} of Apache RocketMQ 5.5).
 */
final class VerifyingSslContext extends JdkSslContext {

  private VerifyingSslContext(SSLContext tls) {
    super(tls, true, ClientAuth.NONE);
  }

  /** Replaces the context of a client that has not connected yet. The client has no setter. */
  static void install(SSLContext tls, RemotingClient client) {
    try {
      Field field = NettyRemotingAbstract.class.getDeclaredField("sslContext");
      field.setAccessible(true);
      field.set(client, new VerifyingSslContext(tls));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "this version of rocketmq-client cannot verify certificates; use the light client", e);
    }
  }

  /** The client names no host here, so the handler replaces itself when the channel connects. */
  @Override
  protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls) {
    return new SslHandler(verifying(context().createSSLEngine())) {
      @Override
      public void connect(
          ChannelHandlerContext position,
          SocketAddress remote,
          SocketAddress local,
          ChannelPromise promise) {
        InetSocketAddress server = (InetSocketAddress) remote;
        SSLEngine engine = context().createSSLEngine(server.getHostString(), server.getPort());
        position.pipeline().replace(this, position.name(), new SslHandler(verifying(engine)));
        Future<?> unused = position.connect(remote, local, promise);
      }
    };
  }

  private static SSLEngine verifying(SSLEngine engine) {
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return engine;
  }
}
