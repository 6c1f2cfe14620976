package io.escrowmq.protocol.http;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The response to a request. Immutable. */
final class RouteResponse {

  private static final int OK = 200;
  private static final String JSON = "application/json";
  private static final String SOCKET = "websocket";

  private final int status;
  private final String type;
  private final Object value;
  private final Map<String, String> headers;
  private final @Nullable Runnable ifLost;

  private RouteResponse(
      int status,
      String type,
      Object value,
      Map<String, String> headers,
      @Nullable Runnable ifLost) {
    this.status = status;
    this.type = type;
    this.value = value;
    this.headers = headers;
    this.ifLost = ifLost;
  }

  /**
   * Creates a JSON response.
   *
   * @param value a record, collection or map, which is serialized on the event loop rather than on
   *     the thread that stored the message; or the serialized bytes, for a large value
   */
  static RouteResponse json(int status, Object value) {
    return new RouteResponse(status, JSON, value, Map.of(), null);
  }

  /** Creates a JSON response with a specific content type and headers. */
  static RouteResponse json(int status, String type, Object value, Map<String, String> headers) {
    return new RouteResponse(status, type, value, Map.copyOf(headers), null);
  }

  /** Creates a response with an already serialized body. An empty type is not sent. */
  static RouteResponse written(int status, String type, byte[] body, Map<String, String> headers) {
    return new RouteResponse(status, type, body, Map.copyOf(headers), null);
  }

  /** Creates a streaming response with server-sent events. */
  static RouteResponse events(StreamingResponse.Source source) {
    return new RouteResponse(OK, "text/event-stream", source, Map.of(), null);
  }

  /** Creates a response that upgrades the connection to a WebSocket. */
  static RouteResponse socket(StreamingResponse.Source source) {
    return new RouteResponse(OK, SOCKET, source, Map.of(), null);
  }

  /** Returns whether the response upgrades the connection to a WebSocket. */
  boolean isSocket() {
    return type.equals(SOCKET);
  }

  /** Returns the source of a streaming response; empty for a complete response. */
  Optional<StreamingResponse.Source> source() {
    return value instanceof StreamingResponse.Source source
        ? Optional.of(source)
        : Optional.empty();
  }

  /** Returns the serialized body. */
  byte[] json() {
    return value instanceof byte[] written ? written : HttpJson.write(value);
  }

  /** Returns a copy with an action that runs if the response could not be written to the client. */
  RouteResponse ifLost(Runnable action) {
    return new RouteResponse(status, type, value, headers, action);
  }

  /** Reports that the client did not receive the response. */
  void lost() {
    if (ifLost != null) {
      ifLost.run();
    }
  }

  /** Converts this to an HTTP response, with or without the body. */
  FullHttpResponse response(boolean withBody) {
    byte[] body = json();
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(status),
            withBody ? Unpooled.wrappedBuffer(body) : Unpooled.EMPTY_BUFFER);
    if (!type.isEmpty()) {
      response.headers().set(HttpHeaderNames.CONTENT_TYPE, type);
    }
    response.headers().set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    if (status == HttpResponseStatus.NO_CONTENT.code()) {
      // A 204 response must not have a Content-Length (RFC 9110, section 8.6).
      response.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
    }
    headers.forEach((name, text) -> response.headers().set(name, text));
    return response;
  }
}
