package io.escrowmq.protocol.remoting.wire;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes one binary header (Apache RocketMQ remoting protocol, header encoding 1):
 *
 * <pre>
 * int16 code | int8 language | int16 version | int32 opaque | int32 flag
 * int32 length + remark | int32 length + map of (int16 length + key, int32 length + value)
 * </pre>
 *
 * A length of zero is equivalent to an absent value. The header is built in an array, because each
 * write to a Netty buffer checks its bounds and its reference count.
 */
final class BinaryHeaderEncoder {
  static final int LANGUAGE_AT = 2;
  static final int VERSION_AT = 3;
  static final int OPAQUE_AT = 5;
  static final int FLAG_AT = 9;
  static final int REMARK_AT = 13;

  private static final int INITIAL_BYTES = 256;
  private static final byte[] ABSENT = {};

  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size = REMARK_AT;

  private BinaryHeaderEncoder() {}

  static void encode(RemotingCommand command, ByteBuf out) {
    BinaryHeaderEncoder header = new BinaryHeaderEncoder();
    header.write(command);
    out.writeBytes(header.bytes, 0, header.size);
  }

  private void write(RemotingCommand command) {
    BigEndian.putShort(bytes, 0, command.code());
    bytes[LANGUAGE_AT] = (byte) command.language().code();
    BigEndian.putShort(bytes, VERSION_AT, command.version());
    BigEndian.putInt(bytes, OPAQUE_AT, command.opaque());
    BigEndian.putInt(bytes, FLAG_AT, command.flag());
    value(utf8(command.remark()));
    int lengthAt = reserve(Integer.BYTES);
    command.extFields().forEach(this::field);
    BigEndian.putInt(bytes, lengthAt, size - lengthAt - Integer.BYTES);
  }

  private void field(String name, @Nullable String value) {
    byte[] nameBytes = utf8(name);
    int at = reserve(Short.BYTES + nameBytes.length);
    BigEndian.putShort(bytes, at, nameBytes.length);
    System.arraycopy(nameBytes, 0, bytes, at + Short.BYTES, nameBytes.length);
    value(utf8(value));
  }

  private void value(byte[] value) {
    int at = reserve(Integer.BYTES + value.length);
    BigEndian.putInt(bytes, at, value.length);
    System.arraycopy(value, 0, bytes, at + Integer.BYTES, value.length);
  }

  private static byte[] utf8(@Nullable String text) {
    return text == null ? ABSENT : text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Extends the header by {@code length} bytes, and returns the index of the first of them. May
   * replace {@code bytes} with a larger array.
   */
  private int reserve(int length) {
    if (size + length > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + length));
    }
    size += length;
    return size - length;
  }
}
