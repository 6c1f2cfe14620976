package io.escrowmq.protocol.remoting.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fast encoder for JSON headers whose strings are ASCII and need no escaping, which is true of
 * nearly all headers. Produces the same bytes as {@link JsonHeaderCodec#encodeAny}.
 */
final class AsciiJsonHeaderEncoder {
  private static final byte[] CODE = "{\"code\":".getBytes(US_ASCII);
  private static final byte[] FIELDS = ",\"extFields\":{".getBytes(US_ASCII);
  private static final byte[] FLAG = ",\"flag\":".getBytes(US_ASCII);
  private static final byte[] LANGUAGE = ",\"language\":".getBytes(US_ASCII);
  private static final byte[] OPAQUE = ",\"opaque\":".getBytes(US_ASCII);
  private static final byte[] REMARK = ",\"remark\":".getBytes(US_ASCII);
  private static final byte[] VERSION =
      ",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":".getBytes(US_ASCII);

  private byte[] bytes = new byte[FrameEncoder.HEADER_ESTIMATE_BYTES];
  private int size;

  /** Set when a string is null, is not ASCII or needs escaping. */
  private boolean unsupported;

  private AsciiJsonHeaderEncoder() {}

  /**
   * Appends the header and returns true, or appends nothing and returns false if the header has an
   * unsupported string.
   */
  static boolean encode(RemotingCommand command, ByteBuf out) {
    AsciiJsonHeaderEncoder header = new AsciiJsonHeaderEncoder();
    header.write(command);
    if (header.unsupported) {
      return false;
    }
    out.writeBytes(header.bytes, 0, header.size);
    return true;
  }

  private void write(RemotingCommand command) {
    raw(CODE);
    number(command.code());
    fields(command.extFields());
    raw(FLAG);
    number(command.flag());
    raw(LANGUAGE);
    text(command.language().name());
    raw(OPAQUE);
    number(command.opaque());
    String remark = command.remark();
    if (remark != null) {
      raw(REMARK);
      text(remark);
    }
    raw(VERSION);
    number(command.version());
    character('}');
  }

  private void fields(Map<String, String> fields) {
    if (fields.isEmpty()) {
      return;
    }
    raw(FIELDS);
    fields.forEach(this::field);
    // The closing brace replaces the last comma.
    bytes[size - 1] = '}';
  }

  private void field(String name, @Nullable String value) {
    text(name);
    character(':');
    text(value);
    character(',');
  }

  private void raw(byte[] ascii) {
    ensureCapacity(ascii.length);
    System.arraycopy(ascii, 0, bytes, size, ascii.length);
    size += ascii.length;
  }

  private void number(int number) {
    plain(Integer.toString(number));
  }

  private void text(@Nullable String text) {
    if (text == null) {
      // A null value is omitted together with its name, which only the general encoder does.
      unsupported = true;
      return;
    }
    character('"');
    plain(text);
    character('"');
  }

  private void plain(String text) {
    int length = text.length();
    ensureCapacity(length);
    byte[] to = bytes;
    int at = size;
    boolean plain = true;
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      plain &= c >= ' ' && c < 0x80 && c != '"' && c != '\\';
      to[at + i] = (byte) c;
    }
    size = at + length;
    unsupported |= !plain;
  }

  private void character(char ascii) {
    ensureCapacity(1);
    bytes[size++] = (byte) ascii;
  }

  private void ensureCapacity(int more) {
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + more));
    }
  }
}
