package io.escrowmq.dev.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A packet received from a server. The type numbers are those of the MQTT standard. */
public final class ServerPacket {

  public static final int CONNACK = 2;
  public static final int PUBLISH = 3;
  public static final int PUBACK = 4;
  public static final int PUBREC = 5;
  public static final int PUBREL = 6;
  public static final int PUBCOMP = 7;
  public static final int SUBACK = 9;
  public static final int UNSUBACK = 11;
  public static final int PINGRESP = 13;
  public static final int DISCONNECT = 14;

  private final int first;
  private final Map<Integer, List<Object>> properties = new TreeMap<>();
  private final List<Integer> codes = new ArrayList<>();
  private String path = "";
  private int id;
  private boolean sessionPresent;
  private final byte[] payload;

  /**
   * Parses a packet.
   *
   * @param in the bytes after the remaining length field
   */
  public ServerPacket(int level, int first, ByteBuffer in) {
    this.first = first;
    switch (type()) {
      case CONNACK -> sessionPresent = flag(in.get());
      case PUBLISH -> {
        path = text(in);
        id = qos() == 0 ? 0 : in.getChar();
      }
      case PINGRESP, DISCONNECT -> {}
      default -> id = in.getChar();
    }
    boolean listsCodes = type() == SUBACK || type() == UNSUBACK;
    if (type() != PUBLISH && !listsCodes && in.hasRemaining()) {
      codes.add(in.get() & 0xFF);
    }
    if (level == 5 && in.hasRemaining()) {
      readProperties(in);
    }
    while (listsCodes && in.hasRemaining()) {
      codes.add(in.get() & 0xFF);
    }
    this.payload = new byte[in.remaining()];
    in.get(payload);
  }

  private static boolean flag(byte flags) {
    if ((flags & ~1) != 0) {
      throw new IllegalStateException("a CONNACK has reserved flags set: " + flags);
    }
    return flags == 1;
  }

  private void readProperties(ByteBuffer in) {
    int length = variable(in);
    int end = in.position() + length;
    while (in.position() < end) {
      int property = in.get();
      Object value =
          switch (property) {
            case 0x01, 0x24, 0x25, 0x28, 0x29, 0x2A -> (long) in.get();
            case 0x13, 0x21, 0x22, 0x23 -> (long) in.getChar();
            case 0x02, 0x11, 0x27 -> Integer.toUnsignedLong(in.getInt());
            case 0x0B -> (long) variable(in);
            case 0x26 -> text(in) + "=" + text(in);
            default -> text(in);
          };
      properties.computeIfAbsent(property, _ -> new ArrayList<>()).add(value);
    }
  }

  private static int variable(ByteBuffer in) {
    int next = in.get();
    return next >= 0 ? next : (next & 0x7F) | variable(in) << 7;
  }

  private static String text(ByteBuffer in) {
    byte[] bytes = new byte[in.getChar()];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }

  public int type() {
    return first >> 4;
  }

  /** Returns the lower four bits of the first byte. */
  public int flags() {
    return first & 0x0F;
  }

  public int qos() {
    return first >> 1 & 3;
  }

  public boolean retain() {
    return (first & 1) != 0;
  }

  public boolean dup() {
    return (first & 8) != 0;
  }

  public int id() {
    return id;
  }

  /** Returns the session present flag of a CONNACK. */
  public boolean sessionPresent() {
    return sessionPresent;
  }

  public String path() {
    return path;
  }

  public ByteBuffer payload() {
    return ByteBuffer.wrap(payload).asReadOnlyBuffer();
  }

  /** Returns the payload as UTF-8 text. */
  public String text() {
    return new String(payload, UTF_8);
  }

  /** Returns the reason code, or 0 if the packet has none. */
  public int code() {
    return codes.isEmpty() ? 0 : codes.getFirst();
  }

  /** Returns the reason codes, one for each topic filter. */
  public List<Integer> codes() {
    return codes;
  }

  /**
   * Returns the values of a property: numbers as {@code Long}, user properties as {@code
   * name=value}.
   */
  public List<Object> property(int property) {
    return properties.getOrDefault(property, List.of());
  }

  /** Returns the identifiers of the packet's properties. */
  public Set<Integer> properties() {
    return properties.keySet();
  }

  @Override
  public String toString() {
    return "packet 0x%s id %s codes %s %s %s %s"
        .formatted(
            Integer.toHexString(first),
            id,
            codes,
            properties,
            path,
            payload.length > 100 ? payload.length + " bytes" : text());
  }
}
