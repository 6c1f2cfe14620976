package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.net.BrowserRequest;
import io.escrowmq.protocol.net.ClientCertificates;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.spi.protocol.http.PageRules;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.util.ReferenceCountUtil;
import java.util.Optional;

/**
 * Performs the WebSocket handshake and converts frames to and from a byte stream, because packets
 * need not align with frames.
 */
final class WebSocketStreamAdapter extends ChannelDuplexHandler {

  private static final String SUBPROTOCOL = "mqtt";

  private final PageRules pages;
  private final PeerFaultLog faults;
  private final int maxPacketBytes;
  private boolean open;
  private boolean closed;

  WebSocketStreamAdapter(PageRules pages, PeerFaultLog faults, int maxPacketBytes) {
    this.pages = pages;
    this.faults = faults;
    this.maxPacketBytes = maxPacketBytes;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (closed) {
        return;
      }
      switch (message) {
        case FullHttpRequest request -> open(context, request);
        case BinaryWebSocketFrame frame -> context.fireChannelRead(frame.content().retain());
        case ContinuationWebSocketFrame frame -> context.fireChannelRead(frame.content().retain());
        case PingWebSocketFrame frame -> pong(context, frame);
        case PongWebSocketFrame _ -> {}
        case CloseWebSocketFrame _ -> {
          closed = true;
          sendClose(context.channel());
          var _ = context.close();
        }
        default -> {
          closed = true;
          throw new DecoderException("MQTT over WebSocket requires binary frames");
        }
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /**
   * Answers a ping, unless the client is not reading. WebSocket allows a later pong to answer
   * several pings.
   */
  private static void pong(ChannelHandlerContext context, PingWebSocketFrame ping) {
    if (context.channel().isWritable()) {
      var _ = context.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
    }
  }

  private void open(ChannelHandlerContext context, FullHttpRequest request) {

    // The host and origin checks are skipped if the client must send a password, because a browser
    // never adds a password to a CONNECT by itself. A browser does present its client certificate
    // for any web page, so connections with a certificate are always checked.
    Optional<PageRules.Refusal> foreign =
        pages.asksUsers() && ClientCertificates.of(context.channel()).isEmpty()
            ? Optional.empty()
            : new BrowserRequest(request.method().name(), request.headers()::get).refusal(pages);
    if (foreign.isPresent()) {
      refuse(
          context,
          HttpResponseStatus.FORBIDDEN,
          foreign.get().detail() + ". " + foreign.get().hint());
    } else if (!isForMqtt(request)) {
      refuse(
          context,
          HttpResponseStatus.BAD_REQUEST,
          "This port serves only MQTT: open a WebSocket (version 13) with the subprotocol"
              + " mqtt.");
    } else {
      WebSocketDecoderConfig frames =
          WebSocketDecoderConfig.newBuilder().maxFramePayloadLength(maxPacketBytes).build();
      var _ =
          new WebSocketServerHandshaker13(request.uri(), SUBPROTOCOL, frames)
              .handshake(context.channel(), request);
      open = true;
    }
  }

  private static boolean isForMqtt(FullHttpRequest request) {
    HttpHeaders headers = request.headers();
    return request.decoderResult().isSuccess()
        && headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
        && headers.containsValue(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, SUBPROTOCOL, false)
        && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_VERSION, "13", false);
  }

  private void refuse(ChannelHandlerContext context, HttpResponseStatus status, String text) {
    faults.report(PeerFaultLog.Kind.MALFORMED, TcpListener.clientAddress(context.channel()), text);
    FullHttpResponse answer =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, status, Unpooled.copiedBuffer(text + "\n", UTF_8));
    answer.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/plain; charset=utf-8");
    HttpUtil.setContentLength(answer, answer.content().readableBytes());
    HttpUtil.setKeepAlive(answer, false);
    var _ = context.writeAndFlush(answer).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    boolean framed = open && message instanceof ByteBuf bytes && bytes.isReadable();
    var _ = context.write(framed ? new BinaryWebSocketFrame((ByteBuf) message) : message, promise);
  }

  /** Sends a close frame if the connection has an open WebSocket. */
  static void sendClose(Channel channel) {
    WebSocketStreamAdapter socket = channel.pipeline().get(WebSocketStreamAdapter.class);
    if (socket != null && socket.open) {
      socket.open = false;
      var _ = channel.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
    }
  }
}
