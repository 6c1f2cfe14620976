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
  private static final int INITIAL_BYTES = 256;

  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size;

  private BinaryHeaderEncoder() {}

  static void encode(RemotingCommand command, ByteBuf out) {
    BinaryHeaderEncoder header = new BinaryHeaderEncoder();
    header.write(command);
    out.writeBytes(header.bytes, 0, header.size);
  }

  private void write(RemotingCommand command) {
    number(command.code(), Short.BYTES);
    number(command.language().code(), Byte.BYTES);
    number(command.version(), Short.BYTES);
    number(command.opaque(), Integer.BYTES);
    number(command.flag(), Integer.BYTES);
    text(command.remark(), Integer.BYTES);
    int lengthAt = reserve(Integer.BYTES);
    command.extFields().forEach(this::field);
    setNumber(lengthAt, size - lengthAt - Integer.BYTES, Integer.BYTES);
  }

  private void field(String name, @Nullable String value) {
    text(name, Short.BYTES);
    text(value, Integer.BYTES);
  }

  private void text(@Nullable String text, int lengthBytes) {
    int lengthAt = reserve(lengthBytes);
    if (text != null && !appendAscii(text)) {
      byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
      int at = reserve(utf8.length);
      System.arraycopy(utf8, 0, bytes, at, utf8.length);
    }
    setNumber(lengthAt, size - lengthAt - lengthBytes, lengthBytes);
  }

  /** Appends the text and returns true, or appends nothing if the text is not ASCII. */
  private boolean appendAscii(String text) {
    int at = reserve(text.length());
    byte[] to = bytes;
    int allBits = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      allBits |= c;
      to[at + i] = (byte) c;
    }
    if (allBits >= 0x80) {
      size = at;
    }
    return allBits < 0x80;
  }

  private void number(int number, int length) {
    setNumber(reserve(length), number, length);
  }

  private void setNumber(int at, int number, int length) {
    for (int i = 0; i < length; i++) {
      bytes[at + i] = (byte) (number >>> (length - 1 - i) * Byte.SIZE);
    }
  }

  /** Appends space, and returns its index. May replace the array. */
  private int reserve(int length) {
    if (size + length > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + length));
    }
    size += length;
    return size - length;
  }
}
