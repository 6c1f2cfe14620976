package io.escrowmq.protocol.mqtt.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.DevicePaths;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** Reads the fields of one packet. Throws a {@link MqttException} for malformed input. */
final class PacketFieldReader {

  private static final int MAX_VARINT_BYTES = 4;

  private final ByteBuf in;

  PacketFieldReader(ByteBuf in) {
    this.in = in;
  }

  boolean hasMore() {
    return in.isReadable();
  }

  private ByteBuf require(int bytes) {
    if (in.readableBytes() < bytes) {
      throw MqttException.malformed("a packet is truncated within a field");
    }
    return in;
  }

  int oneByte() {
    return require(1).readUnsignedByte();
  }

  int twoBytes() {
    return require(2).readUnsignedShort();
  }

  long fourBytes() {
    return require(4).readUnsignedInt();
  }

  int varInt() {
    int value = varInt(in);
    if (value < 0) {
      throw MqttException.malformed("a packet is truncated within a variable byte integer");
    }
    return value;
  }

  /**
   * Reads a variable byte integer (seven bits per byte); returns a negative value if its last byte
   * has not arrived yet.
   */
  static int varInt(ByteBuf in) {
    int value = 0;
    for (int i = 0; i < MAX_VARINT_BYTES; i++) {
      if (!in.isReadable()) {
        return -1;
      }
      int next = in.readUnsignedByte();
      value |= (next & 0x7F) << (7 * i);
      if (next == 0 && i > 0) {
        throw MqttException.malformed("a variable byte integer is not in its shortest encoding");
      }
      if (next < 0x80) {
        return value;
      }
    }
    throw MqttException.malformed("a variable byte integer has more than four bytes");
  }

  int packetId() {
    int id = twoBytes();
    if (id == 0) {
      throw MqttException.protocol("a packet id must not be 0");
    }
    return id;
  }

  byte[] binary() {
    return bytes(twoBytes());
  }

  byte[] rest() {
    return bytes(in.readableBytes());
  }

  private byte[] bytes(int length) {
    ByteBuf enough = require(length);
    byte[] bytes = new byte[length];
    enough.readBytes(bytes);
    return bytes;
  }

  /**
   * Reads a UTF-8 string. Control characters are rejected too, because subscribers may close their
   * connections on receiving them.
   */
  String text() {
    byte[] bytes = binary();
    if (isPlain(bytes)) {
      return new String(bytes, US_ASCII);
    }
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      if (!text.codePoints().allMatch(DevicePaths::isPrintable)) {
        throw MqttException.malformed("a string contains a control character");
      }
      return text;
    } catch (CharacterCodingException _) {
      throw MqttException.malformed("a string is not valid UTF-8");
    }
  }

  private static boolean isPlain(byte[] bytes) {
    for (byte next : bytes) {
      if (next < ' ' || next > '~') {
        return false;
      }
    }
    return true;
  }

  PacketFieldReader next(int length) {
    return new PacketFieldReader(require(length).readSlice(length));
  }

  void end() {
    if (hasMore()) {
      throw MqttException.malformed("a packet has bytes after its last field");
    }
  }
}
