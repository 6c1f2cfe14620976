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
 * Handles a connection after its upgrade to WebSocket (RFC 6455). The consumer's commands are
 * processed one at a time. Reading is suspended while a command runs, and while the consumer is not
 * reading its responses. Confined to the event loop.
 */
final class WebSocketHandler extends SimpleChannelInboundHandler<WebSocketFrame> {

  private static final int MAX_FRAME_BYTES = 256 * 1024;
  private static final String VERSION = "13";

  private final StreamingResponse streamingResponse;
  private final StreamingResponse.Subscriber subscriber;
  private final Executor blocking;
  private final Queue<byte[]> commands = new ArrayDeque<>();
  private boolean busy;

  /** Whether the connection is closing, so that further frames are ignored. */
  private boolean closing;

  private WebSocketHandler(
      StreamingResponse streamingResponse,
      StreamingResponse.Subscriber subscriber,
      Executor blocking) {
    this.streamingResponse = streamingResponse;
    this.subscriber = subscriber;
    this.blocking = blocking;
  }

  /** Encodes messages as WebSocket frames. Stateless. */
  private static final class FrameEncoding implements StreamingResponse.Encoder {

    @Override
    public ByteBufHolder encode(String event, String id, byte[] json) {
      return new TextWebSocketFrame(Unpooled.wrappedBuffer(json));
    }

    @Override
    public ByteBufHolder heartbeat() {
      return new PingWebSocketFrame(Unpooled.EMPTY_BUFFER);
    }

    @Override
    public ByteBufHolder end() {
      return new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE);
    }
  }

  /**
   * Performs the WebSocket handshake and returns the frame encoder.
   *
   * @throws HttpProblemException if the request is not a version 13 WebSocket upgrade over HTTP/1.1
   */
  static StreamingResponse.Encoder open(ChannelHandlerContext context, HttpRequest head) {
    HttpHeaders headers = head.headers();
    boolean wanted =
        headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
            && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
            && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)
            && VERSION.equals(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION));
    if (!wanted || context.channel() instanceof Http2StreamChannel) {
      throw new HttpRequestException(
              426,
              "WEBSOCKET_NEEDED",
              "This route requires WebSocket, version 13, over HTTP/1.1",
              "Use a WebSocket client, or the route 'events'.")
          .with("Upgrade", "websocket");
    }
    var _ =
        new WebSocketServerHandshaker13(
                head.uri(),
                null,
                WebSocketDecoderConfig.newBuilder().maxFramePayloadLength(MAX_FRAME_BYTES).build())
            .handshake(
                context.channel(),
                new DefaultFullHttpRequest(
                    head.protocolVersion(),
                    head.method(),
                    head.uri(),
                    Unpooled.EMPTY_BUFFER,
                    headers,
                    EmptyHttpHeaders.INSTANCE));
    return new FrameEncoding();
  }

  /** Installs the handlers that read the consumer's frames. */
  static void listen(
      ChannelHandlerContext context,
      StreamingResponse streamingResponse,
      StreamingResponse.Subscriber subscriber,
      Executor blocking) {
    context
        .pipeline()
        .addBefore(context.name(), "frames", new WebSocketFrameAggregator(MAX_FRAME_BYTES))
        .addBefore(
            context.name(),
            "socket",
            new WebSocketHandler(streamingResponse, subscriber, blocking));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, WebSocketFrame frame) {
    if (closing) {
      return;
    }
    switch (frame) {
      case TextWebSocketFrame text -> {
        commands.add(ByteBufUtil.getBytes(text.content()));
        processNext(context);
      }
      case PingWebSocketFrame ping -> {
        streamingResponse.reply(new PongWebSocketFrame(ping.content().retain()));
        updateAutoRead(context);
      }
      case PongWebSocketFrame _ -> {
        // A pong needs no action.
      }
      case CloseWebSocketFrame _ -> {
        closing = true;
        streamingResponse.end();
      }
      default -> {
        closing = true;
        streamingResponse.fail(
            ProblemResponses.of(
                HttpProblemException.invalid("A frame is binary, not text", "Send JSON as text.")));
      }
    }
  }

  private void processNext(ChannelHandlerContext context) {
    byte[] next = busy ? null : commands.poll();
    if (next != null) {
      busy = true;
      blocking.execute(() -> {
        try {
          subscriber.onCommand(next);
        } finally {
          context
              .executor()
              .execute(() -> {
                busy = false;
                processNext(context);
              });
        }
      });
    }
    updateAutoRead(context);
  }

  private void updateAutoRead(ChannelHandlerContext context) {
    // Unsent replies suspend reading, but unsent messages do not, because a consumer with a backlog
    // must still be able to acknowledge.
    Http1Shutdown.read(context, !busy && streamingResponse.hasRoomForReplies());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    streamingResponse.whenSent(() -> updateAutoRead(context));
  }
}
