package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.handler.codec.http2.Http2StreamChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Handles a connection after its upgrade to WebSocket (RFC 6455). The consumer's commands are processed one at a time. Reading is suspended while a command runs, and while the consumer is not reading its responses. Confined to the event loop.
 */
final class SocketFrames extends SimpleChannelInboundHandler<WebSocketFrame> {

  private static final int MOST_BYTES = 256 * 1024;
  private static final String VERSION = "13";

  private final Outlet outlet;
  private final Outlet.Push push;
  private final Executor blocking;
  private final Queue<byte[]> said = new ArrayDeque<>();
  private boolean busy;

  /**
   * Whether the connection is closing, so that further frames are ignored.
   */
  private boolean over;

  private SocketFrames(Outlet outlet, Outlet.Push push, Executor blocking) {
    this.outlet = outlet;
    this.push = push;
    this.blocking = blocking;
  }

  /**
   * Encodes messages as WebSocket frames. Stateless.
   */
  private static final class Written implements Outlet.Form {

    @Override
    public ByteBufHolder say(String event, String id, byte[] json) {
      return new TextWebSocketFrame(Unpooled.wrappedBuffer(json));
    }

    @Override
    public ByteBufHolder pulse() {
      return new PingWebSocketFrame(Unpooled.EMPTY_BUFFER);
    }

    @Override
    public ByteBufHolder end() {
      return new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE);
    }
  }

  /**
   * Begins to speak WebSocket.
   *
   * @throws HttpProblemException if the client does not want to, or cannot
   */
  static Outlet.Form open(ChannelHandlerContext context, HttpRequest head) {
    HttpHeaders headers = head.headers();
    boolean wanted =
        headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
            && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
            && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)
            && VERSION.equals(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION));
    if (!wanted || context.channel() instanceof Http2StreamChannel) {
      throw new Refusal(
              426,
              "WEBSOCKET_NEEDED",
              "This route speaks WebSocket, version 13, over HTTP/1.1",
              "Use a client for WebSocket, or the route 'events'.")
          .with("Upgrade", "websocket");
    }
    var _ =
        new WebSocketServerHandshaker13(
                head.uri(),
                null,
                WebSocketDecoderConfig.newBuilder().maxFramePayloadLength(MOST_BYTES).build())
            .handshake(
                context.channel(),
                new DefaultFullHttpRequest(
                    head.protocolVersion(),
                    head.method(),
                    head.uri(),
                    Unpooled.EMPTY_BUFFER,
                    headers,
                    EmptyHttpHeaders.INSTANCE));
    return new Written();
  }

  /**
   * Installs the handlers that read the consumer's frames.
   */
  static void listen(
      ChannelHandlerContext context, Outlet outlet, Outlet.Push push, Executor blocking) {
    context
        .pipeline()
        .addBefore(context.name(), "frames", new WebSocketFrameAggregator(MOST_BYTES))
        .addBefore(context.name(), "socket", new SocketFrames(outlet, push, blocking));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
    if (over) {
      return;
    }
    switch (frame) {
      case TextWebSocketFrame text -> {
        said.add(ByteBufUtil.getBytes(text.content()));
        goOn(context);
      }
      case PingWebSocketFrame ping -> {
        var _ = context.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
        readOn(context);
      }
      case PongWebSocketFrame _ -> {
        // A pong needs no action.
      }
      case CloseWebSocketFrame _ -> {
        over = true;
        outlet.end();
      }
      default -> {
        over = true;
        outlet.fail(
            Problems.of(
                HttpProblemException.invalid(
                    "A frame is binary, not text", "Send JSON as text.")));
      }
    }
  }

  private void goOn(ChannelHandlerContext context) {
    byte[] next = busy ? null : said.poll();
    if (next != null) {
      busy = true;
      blocking.execute(() -> {
        try {
          push.hear(next);
        } finally {
          context
              .executor()
              .execute(() -> {
                busy = false;
                goOn(context);
              });
        }
      });
    }
    readOn(context);
  }

  private void readOn(ChannelHandlerContext context) {
    ConnectionEnd.read(context, !busy && context.channel().isWritable());
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    readOn(context);
    context.fireChannelWritabilityChanged();
  }
}
