package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes frames as specified in {@code docs/internals/formats/remoting.md}. Stateless.
 */
public final class ClientFrameCodec {

  /**
   * The maximum frame size. It is larger than the largest pop response, but smaller than the length
   * that results from reading another protocol's first bytes as a frame.
   */
  public static final int MAX_FRAME_BYTES = 512 << 20;

  /** For larger frames, memory is allocated only as the data arrives. */
  private static final int MAX_PREALLOCATED_BYTES = 8 << 20;

  private static final int JSON = 0;
  private static final int BINARY = 1;
  private static final byte JAVA = 0;

  /** The protocol's version number for RocketMQ 5.5.0, the release that this client follows. */
  private static final short VERSION = 513;

  private static final int PREFIX_BYTES = 8;
  private static final int FIXED_BYTES = 2 + 1 + 2 + 4 + 4 + 4 + 4;

  private ClientFrameCodec() {}

  /**
   * Encodes everything of a frame except the body. The binary header is cheaper for both sides, but
   * Apache RocketMQ reads the code in that header as a signed 16-bit number, so frames with larger
   * codes get a JSON header.
   *
   * @param fields alternating names and values
   */
  public static ByteBuffer head(
      int code, int opaque, int flag, List<String> fields, int bodyBytes) {
    return code <= Short.MAX_VALUE
        ? binaryHead(code, opaque, flag, fields, bodyBytes)
        : jsonHead(code, opaque, flag, fields, bodyBytes);
  }

  private static ByteBuffer binaryHead(
      int code, int opaque, int flag, List<String> fields, int bodyBytes) {
    byte[][] texts = new byte[fields.size()][];
    int fieldBytes = texts.length / 2 * (Short.BYTES + Integer.BYTES);
    for (int i = 0; i < texts.length; i++) {
      texts[i] = fields.get(i).getBytes(UTF_8);
      fieldBytes += texts[i].length;
    }
    ByteBuffer out = prefix(BINARY, FIXED_BYTES + fieldBytes, bodyBytes);
    out.putShort((short) code).put(JAVA).putShort(VERSION).putInt(opaque).putInt(flag);
    out.putInt(0).putInt(fieldBytes);
    for (int i = 0; i < texts.length; i += 2) {
      out.putShort((short) texts[i].length).put(texts[i]);
      out.putInt(texts[i + 1].length).put(texts[i + 1]);
    }
    return out.flip();
  }

  private static ByteBuffer jsonHead(
      int code, int opaque, int flag, List<String> fields, int bodyBytes) {
    StringBuilder json = new StringBuilder(512).append("{\"code\":").append(code);
    json.append(",\"extFields\":{");
    for (int i = 0; i < fields.size(); i += 2) {
      json.append(i == 0 ? "" : ",").append(JsonElement.quote(fields.get(i)));
      json.append(':').append(JsonElement.quote(fields.get(i + 1)));
    }
    json.append("},\"flag\":").append(flag).append(",\"language\":\"JAVA\",\"opaque\":");
    json.append(opaque).append(",\"version\":").append(VERSION).append('}');
    byte[] header = json.toString().getBytes(UTF_8);
    return prefix(JSON, header.length, bodyBytes).put(header).flip();
  }

  private static ByteBuffer prefix(int encoding, int headerBytes, int bodyBytes) {
    return ByteBuffer.allocate(PREFIX_BYTES + headerBytes)
        .putInt(Integer.BYTES + headerBytes + bodyBytes)
        .putInt((encoding << 24) | headerBytes);
  }

  /**
   * Blocks until the next frame has been read.
   *
   * @throws ProtocolException if the bytes are not a valid frame
   * @throws EOFException if the stream ends
   */
  public static InboundFrame read(InputStream in) throws IOException {
    ByteBuffer prefix = read(in, PREFIX_BYTES);
    int length = prefix.getInt();
    int encoding = prefix.get(Integer.BYTES);
    int headerBytes = prefix.getInt() & 0xFF_FFFF;
    if (length > MAX_FRAME_BYTES
        || length < Integer.BYTES + headerBytes
        || (encoding != JSON && encoding != BINARY)) {
      throw new ProtocolException(
          "the server does not speak the remoting protocol on this port, or requires TLS;"
              + " check the port and the TLS settings");
    }
    ByteBuffer all = read(in, length - Integer.BYTES);
    ByteBuffer header = all.slice(0, headerBytes);
    ByteBuffer body = all.slice(headerBytes, all.limit() - headerBytes);
    try {
      return encoding == BINARY ? binary(header, body) : json(header, body);
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      ProtocolException malformed = new ProtocolException("the server sent a malformed header");
      malformed.initCause(e);
      throw malformed;
    }
  }

  private static ByteBuffer read(InputStream in, int count) throws IOException {
    byte[] bytes = count > MAX_PREALLOCATED_BYTES ? in.readNBytes(count) : new byte[count];
    int read = count > MAX_PREALLOCATED_BYTES ? bytes.length : in.readNBytes(bytes, 0, count);
    if (read < count) {
      throw new EOFException("the server has closed the connection");
    }
    return ByteBuffer.wrap(bytes);
  }

  private static InboundFrame binary(ByteBuffer header, ByteBuffer body) {
    int code = Short.toUnsignedInt(header.getShort());
    skip(header, Byte.BYTES + Short.BYTES); // language and version
    int opaque = header.getInt();
    int flag = header.getInt();
    String remark = text(header, header.getInt());
    ByteBuffer map = take(header, header.getInt());
    Map<String, String> fields = new HashMap<>();
    while (map.hasRemaining()) {
      String name = text(map, map.getShort());
      fields.put(name, text(map, map.getInt()));
    }
    return new InboundFrame(code, opaque, flag, remark, fields, body);
  }

  private static InboundFrame json(ByteBuffer header, ByteBuffer body) {
    JsonElement jsonElement = JsonElement.parse(text(header, header.remaining()));
    Map<String, String> fields = new HashMap<>();
    jsonElement.get("extFields").members().forEach((name, value) -> fields.put(name, value.text()));
    return new InboundFrame(
        jsonElement.get("code").number(),
        jsonElement.get("opaque").number(),
        jsonElement.get("flag").number(),
        jsonElement.get("remark").text(),
        fields,
        body);
  }

  /** Reads the next bytes of a heap buffer as UTF-8. */
  public static String text(ByteBuffer from, int length) {
    int at = from.arrayOffset() + from.position();
    skip(from, length);
    return new String(from.array(), at, length, UTF_8);
  }

  /** Returns a view of the next bytes and advances the position. */
  public static ByteBuffer take(ByteBuffer from, int length) {
    int at = from.position();
    skip(from, length);
    return from.slice(at, length);
  }

  public static void skip(ByteBuffer from, int length) {
    if (length < 0 || length > from.remaining()) {
      throw new IllegalArgumentException(
          "invalid length of " + length + " bytes: " + from.remaining() + " bytes remain");
    }
    from.position(from.position() + length);
  }
}
