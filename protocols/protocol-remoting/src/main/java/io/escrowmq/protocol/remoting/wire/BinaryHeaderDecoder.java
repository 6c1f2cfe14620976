package io.escrowmq.protocol.remoting.wire;

import static io.escrowmq.protocol.remoting.wire.BinaryHeaderEncoder.FLAG_AT;
import static io.escrowmq.protocol.remoting.wire.BinaryHeaderEncoder.LANGUAGE_AT;
import static io.escrowmq.protocol.remoting.wire.BinaryHeaderEncoder.OPAQUE_AT;
import static io.escrowmq.protocol.remoting.wire.BinaryHeaderEncoder.REMARK_AT;
import static io.escrowmq.protocol.remoting.wire.BinaryHeaderEncoder.VERSION_AT;

import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Decodes one header in the layout of {@link BinaryHeaderEncoder}. The header is copied to an array
 * first, because each read from a Netty buffer checks its bounds and its reference count.
 */
final class BinaryHeaderDecoder {
  private static final int FIXED_BYTES = 2 + 1 + 2 + 4 + 4 + 4 + 4;

  /** The header, followed by the padding that {@link HeaderStringTable} needs. */
  private final byte[] bytes;

  private int position = REMARK_AT;

  /** The end of the header, or of the field map while the map is read. */
  private int limit;

  /** Copies the first {@code length} readable bytes. */
  private BinaryHeaderDecoder(ByteBuf header, int length) {
    if (header.readableBytes() < FIXED_BYTES) {
      throw invalidHeader(
          "the binary header has %s bytes, but its fixed fields alone take %s"
              .formatted(header.readableBytes(), FIXED_BYTES));
    }
    this.bytes = new byte[length + Long.BYTES];
    this.limit = length;
    header.getBytes(header.readerIndex(), bytes, 0, length);
  }

  static RemotingCommand decode(ByteBuf header, FrameLimits limits) {
    BinaryHeaderDecoder decoder = new BinaryHeaderDecoder(header, header.readableBytes());
    String remark = decoder.text(decoder.readInt(), "the remark");
    return decoder.command(remark, decoder.fields(limits.maxExtFields()));
  }

  /**
   * Decodes only the fixed fields of a header of any length, skipping the remark and the field map.
   */
  static RemotingCommand decodeFixedFields(ByteBuf header) {
    return new BinaryHeaderDecoder(header, FIXED_BYTES).command("", Map.of());
  }

  private RemotingCommand command(String remark, Map<String, String> fields) {
    return new RemotingCommand(
        RequestCodes.restore(unsignedShortAt(0)),
        ClientLanguage.ofCode(bytes[LANGUAGE_AT]),
        unsignedShortAt(VERSION_AT),
        intAt(OPAQUE_AT),
        intAt(FLAG_AT),
        remark.isEmpty() ? null : remark,
        fields,
        HeaderEncoding.BINARY);
  }

  private Map<String, String> fields(int maxFields) {
    int mapBytes = readInt();
    checkLength(mapBytes, "the field map");
    limit = position + mapBytes;
    HeaderFields fields = new HeaderFields();
    while (position < limit) {
      if (fields.size() == maxFields) {
        throw invalidHeader("the header has more than " + maxFields + " fields");
      }
      int nameLength = readNameLength();
      if (nameLength == 1 && position < limit && HeaderFields.isLetter(bytes[position])) {
        byte letter = bytes[position++];
        fields.setLetter(letter, text(readInt(), "a field value"));
      } else {
        String name = text(nameLength, "a field name");
        fields.set(name, text(readInt(), "a field value"));
      }
    }
    return fields;
  }

  private short readNameLength() {
    if (limit - position < Short.BYTES) {
      throw invalidHeader("the field map ends inside the length of a name");
    }
    position += Short.BYTES;
    return (short) unsignedShortAt(position - Short.BYTES);
  }

  private int readInt() {
    if (limit - position < Integer.BYTES) {
      throw invalidHeader("the binary header ends inside a length field");
    }
    position += Integer.BYTES;
    return intAt(position - Integer.BYTES);
  }

  private int unsignedShortAt(int at) {
    return Short.toUnsignedInt(BigEndian.getShort(bytes, at));
  }

  private int intAt(int at) {
    return BigEndian.getInt(bytes, at);
  }

  private void checkLength(int length, String what) {
    if (length < 0 || length > limit - position) {
      throw invalidHeader(
          "the length of %s is %s, but %s bytes are left in the binary header"
              .formatted(what, length, limit - position));
    }
  }

  private String text(int length, String what) {
    checkLength(length, what);
    if (length == 0) {
      return "";
    }
    int from = position;
    position += length;
    String known = HeaderStringTable.find(bytes, from, length);
    if (known != null) {
      return known;
    }
    String text = new String(bytes, from, length, StandardCharsets.UTF_8);
    // The lenient decoding above turns invalid bytes into U+FFFD. The sender may also have written
    // that character, so a text that contains it is decoded again strictly.
    return text.indexOf('\uFFFD') < 0 ? text : strictText(from, length, what);
  }

  private String strictText(int from, int length, String what) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes, from, length))
          .toString();
    } catch (CharacterCodingException e) {
      throw new ProtocolException(Fault.BAD_HEADER, what + " is not valid UTF-8", e);
    }
  }

  private static ProtocolException invalidHeader(String message) {
    return new ProtocolException(Fault.BAD_HEADER, message);
  }
}
