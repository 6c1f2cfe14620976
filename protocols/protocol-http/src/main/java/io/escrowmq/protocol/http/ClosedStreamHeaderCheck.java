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
 * Rejects headers on an HTTP/2 stream that the client has ended or skipped, as RFC 9113 requires in
 * sections 5.1 and 5.1.1. Stateless.
 *
 * <p>Netty does not track closed streams. It cannot distinguish a request that reuses an old stream
 * id from trailers that the client sent before it received the server's stream reset, and keeps the
 * connection open in both cases. The headers distinguish them: only a request has a method.
 *
 * <p>This is implemented as a frame logger that logs nothing, because no other hook sees headers
 * before the codec validates them. A custom frame reader would lose the flood protection that the
 * codec's builder adds.
 */
final class ClosedStreamHeaderCheck extends Http2FrameLogger {

  ClosedStreamHeaderCheck() {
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
        // Throws the checked exception without a wrapper. Netty's frame reader handles an
        // Http2Exception as a protocol error, but stops reading after any other exception.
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
            "request on stream %d, whose id is not greater than that of the last stream, %d",
            streamId,
            connection.remote().lastStreamCreated());
      }
    } else if (stream.state() == Http2Stream.State.HALF_CLOSED_REMOTE && !stream.isResetSent()) {
      // RFC 9113 requires STREAM_CLOSED here. Netty would treat the headers as a second block of
      // trailers, and report another error code.
      throw Http2Exception.streamError(
          streamId, Http2Error.STREAM_CLOSED, "headers after the end of stream %d", streamId);
    }
  }
}
