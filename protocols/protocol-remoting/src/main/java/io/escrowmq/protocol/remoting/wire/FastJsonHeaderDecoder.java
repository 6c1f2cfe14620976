package io.escrowmq.protocol.remoting.wire;

import io.netty.buffer.ByteBuf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fast decoder for JSON headers of the shape that official clients write: known members, no white
 * space, no nesting except the field map, 32-bit integers, and valid UTF-8 strings with the common
 * escapes. For any other input, including invalid input, the decoder returns null so that the full
 * parser takes over. A non-null result therefore always equals that of the full parser.
 */
final class FastJsonHeaderDecoder {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;

  /**
   * The number of zero bytes after the header. They terminate any string and allow eight bytes to
   * be read at once near the end.
   */
  private static final int PADDING = 2 * Long.BYTES;

  private static final int MAX_NAME_BYTES = 256;
  private static final int MAX_DIGITS = 10;

  private final byte[] json;
  private final int maxFields;
  private int position;

  /**
   * Set when the input is not supported by this decoder. Values parsed after that are meaningless.
   */
  private boolean unsupported;

  private boolean codeSeen;
  private int code;
  private ClientLanguage language = ClientLanguage.JAVA;
  private int version;
  private int opaque;
  private int flag;
  private @Nullable String remark;
  private Map<String, String> fields = Map.of();

  private FastJsonHeaderDecoder(byte[] json, int maxFields) {
    this.json = json;
    this.maxFields = maxFields;
  }

  /** Returns the header, or null if its shape is not supported. The buffer is not modified. */
  static @Nullable RemotingCommand decode(ByteBuf header, FrameLimits limits) {
    int length = header.readableBytes();
    byte[] json = new byte[length + PADDING];
    header.getBytes(header.readerIndex(), json, 0, length);
    return new FastJsonHeaderDecoder(json, limits.maxExtFields()).read();
  }

  private @Nullable RemotingCommand read() {
    expect('{');
    do {
      String name = name();
      expect(':');
      member(name);
    } while (!unsupported && consumeIf(','));
    expect('}');
    return unsupported || !codeSeen
        ? null
        : new RemotingCommand(
            code, language, version, opaque, flag, remark, fields, HeaderEncoding.JSON);
  }

  private void member(String name) {
    switch (name) {
      case "code" -> {
        code = RequestCodes.restore(number());
        codeSeen = true;
      }
      case "flag" -> flag = number();
      case "opaque" -> opaque = number();
      case "version" -> version = number();
      case "language" -> language = ClientLanguage.ofName(text());
      case "remark" -> remark = text();
      case "extFields" -> fields = fields();
      case "serializeTypeCurrentRPC" -> {
        // Ignored, because the encoding in the frame is authoritative.
        var _ = text();
      }
      default -> unsupported = true;
    }
  }

  private Map<String, String> fields() {
    expect('{');
    if (consumeIf('}')) {
      return Map.of();
    }
    HeaderFields read = new HeaderFields();
    do {
      unsupported |= read.size() == maxFields;
      String name = name();
      expect(':');
      read.set(name, value());
    } while (!unsupported && consumeIf(','));
    expect('}');
    return read;
  }

  /** Reads a field value: the content of a string, or a number as written. */
  private String value() {
    if (json[position] == '"') {
      return text();
    }
    int from = position;
    var _ = digits();
    return ascii(from, position);
  }

  private int number() {
    long number = digits();
    unsupported |= number != (int) number;
    return (int) number;
  }

  /** Reads an integer of at most ten digits. */
  private long digits() {
    boolean negative = consumeIf('-');
    int from = position;
    long number = 0;
    while (json[position] >= '0' && json[position] <= '9' && position - from < MAX_DIGITS) {
      number = number * 10 + (json[position++] - '0');
    }
    // Leave leading zeros (01) and negative zero (-0) to the full parser.
    unsupported |= position == from || (json[from] == '0' && (negative || position - from > 1));
    return negative ? -number : number;
  }

  private String name() {
    expect('"');
    int from = position;
    position = plainUpTo(from);
    unsupported |= position - from > MAX_NAME_BYTES;
    String name = ascii(from, position);
    expect('"');
    return name;
  }

  private String text() {
    expect('"');
    int from = position;
    position = plainUpTo(from);
    return consumeIf('"') ? ascii(from, position - 1) : unescaped(from);
  }

  /**
   * Reads the rest of a string that starts at the given index and has an escape or a non-ASCII byte
   * at the current position. Unescapes in place.
   */
  private String unescaped(int from) {
    int to = position;
    boolean ascii = true;
    while (!unsupported && !consumeIf('"')) {
      if (consumeIf('\\')) {
        json[to++] = escaped();
      } else {
        ascii = false;
        // A negative byte belongs to a multi-byte character. Any other byte here is a control
        // character, which is left to the full parser.
        unsupported |= json[position] >= 0;
        json[to++] = json[position++];
      }
      int plainFrom = position;
      position = plainUpTo(plainFrom);
      System.arraycopy(json, plainFrom, json, to, position - plainFrom);
      to += position - plainFrom;
    }
    return ascii ? ascii(from, to) : utf8(from, to);
  }

  /** Decodes the escape sequence that follows a backslash. */
  private byte escaped() {
    byte kind = json[position++];
    return switch (kind) {
      case '"', '\\', '/' -> kind;
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'u' -> hex();
      default -> {
        unsupported = true;
        yield kind;
      }
    };
  }

  /** Decodes the four hex digits of a Unicode escape, which must denote an ASCII character. */
  private byte hex() {
    expect('0');
    expect('0');
    int high = Character.digit(json[position], 16);
    int low = Character.digit(json[position + 1], 16);
    position += 2;
    unsupported |= high < 0 || high > 7 || low < 0;
    return (byte) (high << 4 | low);
  }

  /**
   * Returns the index of the first quote, backslash, control character or non-ASCII byte at or
   * after the given index. The zero padding ends the search at the latest.
   */
  private int plainUpTo(int from) {
    int word = from;
    long mask = notPlain((long) WORDS.get(json, word));
    while (mask == 0) {
      word += Long.BYTES;
      mask = notPlain((long) WORDS.get(json, word));
    }
    return word + (Long.numberOfTrailingZeros(mask) >>> 3);
  }

  /**
   * Returns 0 if all eight bytes are ASCII and none is a control character, a quote or a backslash.
   * Otherwise the lowest set bit is the high bit of the first such byte. (A subtraction borrows
   * from the next higher byte only at a byte that is too small, so bytes before the first match are
   * unaffected.)
   */
  private static long notPlain(long bytes) {
    long controls = bytes - ' ' * ONES;
    long quotes = (bytes ^ '"' * ONES) - ONES;
    long backslashes = (bytes ^ '\\' * ONES) - ONES;
    return (bytes | controls | quotes | backslashes) & HIGH_BITS;
  }

  private String ascii(int from, int to) {
    String known = HeaderStringTable.find(json, from, to - from);
    return known != null ? known : new String(json, from, to - from, StandardCharsets.ISO_8859_1);
  }

  private String utf8(int from, int to) {
    String text = new String(json, from, to - from, StandardCharsets.UTF_8);
    // U+FFFD may stand for invalid UTF-8, so leave such a header to the full parser.
    unsupported |= text.indexOf('\uFFFD') >= 0;
    return text;
  }

  private boolean consumeIf(char expected) {
    if (json[position] != expected) {
      return false;
    }
    position++;
    return true;
  }

  private void expect(char expected) {
    unsupported |= !consumeIf(expected);
  }
}
