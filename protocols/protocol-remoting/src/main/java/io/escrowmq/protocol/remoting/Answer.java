package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to a request, before the request's opaque number and header encoding are applied.
 * @param code the response code
 * @param remark the human-readable reason for a failure
 * @param fields the header fields
 * @param body the buffers that make up the body
 * @param release releases the memory of the body; run exactly once, whether or not the response is encoded
 * @param last whether the connection is closed after this response
 */
record Answer(
    int code,
    @Nullable String remark,
    Map<String, String> fields,
    List<ByteBuffer> body,
    Runnable release,
    boolean last) {

  Answer(
      int code,
      @Nullable String remark,
      Map<String, String> fields,
      List<ByteBuffer> body,
      Runnable release) {
    this(code, remark, fields, body, release, false);
  }

  /**
   * Creates a response without a body.
   */
  Answer(int code, @Nullable String remark, Map<String, String> fields) {
    this(code, remark, fields, List.of(), Answer::nothing);
  }

  static Answer success() {
    return success(Map.of());
  }

  static Answer success(Map<String, String> fields) {
    return new Answer(ResponseCodes.SUCCESS, null, fields);
  }

  static Answer success(Map<String, String> fields, byte[] body) {
    return new Answer(
        ResponseCodes.SUCCESS, null, fields, List.of(ByteBuffer.wrap(body)), Answer::nothing);
  }

  /**
   * Returns a success response whose body is the given value, serialized by {@link JsonWriter}.
   */
  static Answer json(Object body) {
    return json(Map.of(), body);
  }

  static Answer json(Map<String, String> fields, Object body) {
    return success(fields, JsonWriter.bytes(body));
  }

  static Answer refusal(int code, @Nullable String remark) {
    return new Answer(code, remark, Map.of());
  }

  /**
   * Returns a copy that closes the connection once sent, so that the client sends its next request to another server.
   */
  Answer thenGoodbye() {
    return new Answer(code, remark, fields, body, release, true);
  }

  /**
   * The release action for bodies that need no release.
   */
  static void nothing() {}
}
