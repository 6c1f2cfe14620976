package io.escrowmq.protocol.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameLogger;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.logging.LogLevel;
import io.netty.util.internal.PlatformDependent;

/**
 * Refuses headers on a stream of HTTP/2 that the client has ended or skipped, as RFC 9113 asks in
 * sections 5.1 and 5.1.1. Stateless.
 *
 * <p>Netty forgets closed streams. It cannot tell a request that uses an old number from trailers
 * that crossed our reset, and lets the connection live in both cases. The headers tell them apart:
 * only a request has a method.
 *
 * <p>This is a logger that logs nothing, because no other hook sees headers before the codec judges
 * them. A frame reader of our own would cost the limits on floods that the codec's builder adds.
 */
final class LateHeaders extends Http2FrameLogger {

  LateHeaders() {
    super(LogLevel.TRACE);
  }

  @Override
  public boolean isEnabled() {
    return false;
  }

  @Override
  public void logHeaders(
      Direction direction,
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endsStream) {
    logHeaders(direction, context, streamId, headers, padding, endsStream);
  }

  @Override
  public void logHeaders(
      Direction direction,
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int padding,
      boolean endsStream) {
    if (direction == Direction.INBOUND) {
      try {
        check(((Http2ConnectionHandler) context.handler()).connection(), streamId, headers);
      } catch (Http2Exception e) {
        // The frame reader expects it unwrapped: after any other exception it reads no more.
        PlatformDependent.throwException(e);
      }
    }
  }

  private static void check(Http2Connection connection, int streamId, Http2Headers headers)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream == null) {
      if (headers.method() != null && connection.remote().mayHaveCreatedStream(streamId)) {
        throw Http2Exception.connectionError(
            Http2Error.PROTOCOL_ERROR,
            "a request on stream %d, which is not above stream %d",
            streamId,
            connection.remote().lastStreamCreated());
      }
    } else if (stream.state() == Http2Stream.State.HALF_CLOSED_REMOTE && !stream.isResetSent()) {
      // Netty would take them for a second block of trailers, which has another error code.
      throw Http2Exception.streamError(
          streamId, Http2Error.STREAM_CLOSED, "headers after the end of stream %d", streamId);
    }
  }
}
