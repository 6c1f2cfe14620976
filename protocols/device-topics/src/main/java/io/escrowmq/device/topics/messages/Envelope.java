package io.escrowmq.device.topics.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Bytes;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What a device said of its message beside path and payload ({@code docs/formats/devices.md}).
 *
 * @param publisher as in {@link Published}
 */
public record Envelope(int qos, boolean retain, long publisher, Extras extras) {

  /** Of a message of another protocol, which has the QoS of each subscription. */
  static final Envelope FOREIGN = new Envelope(2, false, 0, Extras.NONE);

  private static final int FORMAT = 1;
  private static final int QOS = 0x03;
  private static final int RETAIN = 0x04;
  private static final int TEXT = 0x08;
  private static final int EXPIRY = 0x10;
  private static final int CONTENT_TYPE = 0x20;
  private static final int RESPONSE_TOPIC = 0x40;
  private static final int CORRELATION = 0x80;

  /** Adds its bytes. */
  public FieldWriter write(FieldWriter out) {
    boolean expires = extras.expirySeconds() != Extras.FOR_EVER;
    String type = extras.contentType();
    String response = extras.responseTopic();
    Bytes correlation = extras.correlation();
    int flags =
        qos
            | bit(retain, RETAIN)
            | bit(extras.text(), TEXT)
            | bit(expires, EXPIRY)
            | bit(type != null, CONTENT_TYPE)
            | bit(response != null, RESPONSE_TOPIC)
            | bit(correlation != null, CORRELATION);
    out.number(FORMAT, 1).number(flags, 1).number(publisher, 8);
    if (expires) {
      out.number(extras.expirySeconds(), 4);
    }
    if (type != null) {
      out.text(type);
    }
    if (response != null) {
      out.text(response);
    }
    if (correlation != null) {
      out.binary(correlation.toArray());
    }
    out.number(extras.properties().size(), 4);
    extras.properties().forEach(property -> out.text(property.name()).text(property.value()));
    return out;
  }

  private static int bit(boolean set, int bit) {
    return set ? bit : 0;
  }

  /**
   * Reads one. A producer of another protocol can write anything there, so its texts are made fit
   * for clients.
   *
   * @throws IllegalArgumentException if it has another format
   * @throws BufferUnderflowException if it is cut
   */
  public static Envelope read(FieldReader in) {
    int format = in.small(1);
    if (format != FORMAT) {
      throw new IllegalArgumentException("an envelope of format " + format);
    }
    int flags = in.small(1);
    long publisher = in.number(8);
    long expiry = (flags & EXPIRY) == 0 ? Extras.FOR_EVER : in.number(4);
    String type = (flags & CONTENT_TYPE) == 0 ? null : printable(in.text());
    String response = (flags & RESPONSE_TOPIC) == 0 ? null : responseTopic(in.text());
    Bytes correlation = (flags & CORRELATION) == 0 ? null : Bytes.wrap(in.binary());
    List<Extras.Property> properties = new ArrayList<>();
    for (long left = in.number(4); left > 0; left--) {
      properties.add(new Extras.Property(printable(in.text()), printable(in.text())));
    }
    return new Envelope(
        Math.min(2, flags & QOS),
        (flags & RETAIN) != 0,
        publisher,
        new Extras(expiry, (flags & TEXT) != 0, type, response, correlation, properties));
  }

  private static @Nullable String responseTopic(String text) {
    boolean unfit =
        text.isEmpty() || text.contains(DevicePaths.ONE) || text.contains(DevicePaths.ALL);
    return unfit ? null : printable(text);
  }

  /** With ? for characters that make clients close their connection, and for malformed ones. */
  static String printable(String text) {
    IntPredicate fit = DevicePaths::isPrintable;
    if (text.codePoints().allMatch(fit) && text.getBytes(UTF_8).length <= 0xFFFF) {
      return text;
    }
    StringBuilder changed = new StringBuilder();
    text.codePoints()
        .forEach(it -> changed.appendCodePoint(fit.test(it) && it != 0xFFFD ? it : '?'));
    return changed.toString();
  }
}
