package io.escrowmq.device.topics.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a device message other than path and payload ({@code
 * docs/internals/formats/devices.md}).
 *
 * @param publisher as in {@link PublishedMessage}
 */
public record DeviceEnvelope(
    int qos, boolean retain, long publisher, PublishProperties publishProperties) {

  /**
   * The envelope of a message from another protocol, which is delivered with the QoS of each
   * subscription.
   */
  static final DeviceEnvelope FOREIGN = new DeviceEnvelope(2, false, 0, PublishProperties.NONE);

  private static final int FORMAT = 1;
  private static final int QOS = 0x03;
  private static final int RETAIN = 0x04;
  private static final int TEXT = 0x08;
  private static final int EXPIRY = 0x10;
  private static final int CONTENT_TYPE = 0x20;
  private static final int RESPONSE_TOPIC = 0x40;
  private static final int CORRELATION = 0x80;

  /** Appends the encoded envelope to the writer. */
  public ByteWriter write(ByteWriter out) {
    boolean expires = publishProperties.expirySeconds() != PublishProperties.NO_EXPIRY;
    String type = publishProperties.contentType();
    String response = publishProperties.responseTopic();
    Bytes correlation = publishProperties.correlation();
    int flags =
        qos
            | bit(retain, RETAIN)
            | bit(publishProperties.text(), TEXT)
            | bit(expires, EXPIRY)
            | bit(type != null, CONTENT_TYPE)
            | bit(response != null, RESPONSE_TOPIC)
            | bit(correlation != null, CORRELATION);
    out.int8(FORMAT).int8(flags).int64(publisher);
    if (expires) {
      out.int32(publishProperties.expirySeconds());
    }
    if (type != null) {
      out.text16(type);
    }
    if (response != null) {
      out.text16(response);
    }
    if (correlation != null) {
      out.bytes16(correlation.toArray());
    }
    out.int32(publishProperties.properties().size());
    publishProperties
        .properties()
        .forEach(property -> out.text16(property.name()).text16(property.value()));
    return out;
  }

  private static int bit(boolean set, int bit) {
    return set ? bit : 0;
  }

  /**
   * Decodes an envelope. The envelope is stored in a message property, which a producer of another
   * protocol can set to arbitrary bytes, so the decoded strings are sanitized for clients.
   *
   * @throws IllegalArgumentException if the envelope is truncated or has another format
   */
  public static DeviceEnvelope read(ByteReader in) {
    int format = in.uint8();
    if (format != FORMAT) {
      throw new IllegalArgumentException("unknown envelope format " + format);
    }
    int flags = in.uint8();
    long publisher = in.int64();
    long expiry = (flags & EXPIRY) == 0 ? PublishProperties.NO_EXPIRY : in.uint32();
    String type = (flags & CONTENT_TYPE) == 0 ? null : printable(in.text16());
    String response = (flags & RESPONSE_TOPIC) == 0 ? null : responseTopic(in.text16());
    Bytes correlation = (flags & CORRELATION) == 0 ? null : Bytes.wrap(in.bytes16());
    List<PublishProperties.Property> properties =
        in.list32(
            _ -> new PublishProperties.Property(printable(in.text16()), printable(in.text16())));
    return new DeviceEnvelope(
        Math.min(2, flags & QOS),
        (flags & RETAIN) != 0,
        publisher,
        new PublishProperties(
            expiry, (flags & TEXT) != 0, type, response, correlation, properties));
  }

  static @Nullable String responseTopic(String text) {
    boolean unfit =
        text.isEmpty() || text.contains(DevicePaths.ONE) || text.contains(DevicePaths.ALL);
    return unfit ? null : printable(text);
  }

  /**
   * Replaces malformed characters, and characters that make clients close the connection, with a
   * question mark.
   */
  static String printable(String text) {
    if (DevicePaths.isPrintable(text) && text.getBytes(UTF_8).length <= 0xFFFF) {
      return text;
    }
    StringBuilder changed = new StringBuilder();
    text.codePoints()
        .forEach(
            it -> changed.appendCodePoint(DevicePaths.isPrintable(it) && it != 0xFFFD ? it : '?'));
    return changed.toString();
  }
}
