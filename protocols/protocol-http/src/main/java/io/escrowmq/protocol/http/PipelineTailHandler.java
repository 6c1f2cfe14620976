package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.PeerFaultLog;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameStreamException;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.SocketAddress;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles everything that no earlier handler has consumed, and closes broken connections. Errors
 * with an HTTP/2 error code are left to the codec, which sends the code and then closes the
 * connection.
 */
@ChannelHandler.Sharable
final class PipelineTailHandler extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(PipelineTailHandler.class);

  private final HttpListenerContext node;

  PipelineTailHandler(HttpListenerContext node) {
    this.node = node;
  }

  /** Discards messages such as HTTP/2 settings, which the codec has already applied. */
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ReferenceCountUtil.release(message);
  }

  /** Discards events such as the end of a handshake or of a stream. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    ReferenceCountUtil.release(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    SocketAddress peer = context.channel().remoteAddress();
    boolean unreadable = cause instanceof DecoderException;
    boolean wrapped = unreadable || cause instanceof Http2FrameStreamException;
    Throwable reason = wrapped && cause.getCause() != null ? cause.getCause() : cause;
    switch (reason) {
      case SSLException broken ->
          node.faults().report(PeerFaultLog.Kind.TLS, peer, "TLS: " + broken.getMessage());
      case Throwable malformed when unreadable || malformed instanceof Http2Exception ->
          node.malformed(peer, malformed);
      case IOException broken ->
          LOG.debug("Connection from {} broke: {}", peer, broken.getMessage());
      default -> LOG.error("Connection from {} closed after an error", peer, reason);
    }
    if (unreadable && context.channel() instanceof Http2StreamChannel) {
      // Only this request is malformed; the other streams of the connection continue.
      var _ = context.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.PROTOCOL_ERROR));
    } else if (!(reason instanceof Http2Exception)) {
      var _ = context.close();
    }
  }
}
