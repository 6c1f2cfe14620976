package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.spi.storage.FileRange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to a request, without the correlation id (opaque) and the header encoding, which are
 * copied from the request when the response is written.
 *
 * @param code the response code
 * @param remark the human-readable reason for a failure
 * @param fields the header fields
 * @param body the buffers that make up the body
 * @param fileRanges maps the index of a body buffer to a file range with the same bytes, if there
 *     is one, so that the buffer can be sent with {@code sendfile}
 * @param release releases the memory of the body; run exactly once, whether or not the response is
 *     encoded
 * @param closesConnection whether the connection is closed after this response
 */
public record RemotingResponse(
    int code,
    @Nullable String remark,
    Map<String, String> fields,
    List<ByteBuffer> body,
    Map<Integer, FileRange> fileRanges,
    Runnable release,
    boolean closesConnection) {

  public RemotingResponse(
      int code,
      @Nullable String remark,
      Map<String, String> fields,
      List<ByteBuffer> body,
      Runnable release) {
    this(code, remark, fields, body, Map.of(), release, false);
  }

  /** Creates a response without a body. */
  public RemotingResponse(int code, @Nullable String remark, Map<String, String> fields) {
    this(code, remark, fields, List.of(), RemotingResponse::noRelease);
  }

  public static RemotingResponse success() {
    return success(Map.of());
  }

  public static RemotingResponse success(Map<String, String> fields) {
    return new RemotingResponse(ResponseCodes.SUCCESS, null, fields);
  }

  public static RemotingResponse success(Map<String, String> fields, byte[] body) {
    return new RemotingResponse(
        ResponseCodes.SUCCESS,
        null,
        fields,
        List.of(ByteBuffer.wrap(body)),
        RemotingResponse::noRelease);
  }

  /** Returns a success response whose body is the given value, serialized by {@link JsonWriter}. */
  public static RemotingResponse json(Object body) {
    return json(Map.of(), body);
  }

  public static RemotingResponse json(Map<String, String> fields, Object body) {
    return success(fields, JsonWriter.bytes(body));
  }

  public static RemotingResponse error(int code, @Nullable String remark) {
    return new RemotingResponse(code, remark, Map.of());
  }

  /**
   * Returns a copy that closes the connection once sent, so that the client sends its next request
   * to another server.
   */
  public RemotingResponse thenClose() {
    return new RemotingResponse(code, remark, fields, body, fileRanges, release, true);
  }

  /** The release action for bodies that need no release. */
  public static void noRelease() {}
}
