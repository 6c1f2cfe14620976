package io.escrowmq.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * What a reader knows about the writer of a payload. JSON alone does not show whether an absent
 * member is an omitted null, or is missing from the writer's class. Immutable.
 */
public final class Origin {
  /**
   * The header with the body's CRC-32, and then the URL-encoded names of the members that the
   * sender's mapper may omit, separated by spaces. The checksum exposes a header that another
   * program has copied to a new body.
   */
  public static final String HEADER = "ESCROW_OMITS";

  /** A sender that may omit any null. */
  public static final Origin UNKNOWN = new Origin(null, new byte[0]);

  /** A version of the reader's class, which omits the same members as the reader's. */
  public static final Origin SHARED_CLASS = new Origin(null, new byte[0]);

  /** Like {@link #SHARED_CLASS}, but a field that the class has gained keeps its initial value. */
  public static final Origin STORED_STATE = new Origin(null, new byte[0]);

  private final @Nullable String header;
  private final byte[] body;

  private Origin(@Nullable String header, byte[] body) {
    this.header = header;
    this.body = body;
  }

  /** Returns the origin of a message with this value of {@link #HEADER}. */
  public static Origin of(@Nullable String header, byte[] body) {
    return header == null ? UNKNOWN : new Origin(header, body);
  }

  /** Whether the sender has described this body. */
  public boolean isDescribed() {
    return header != null && (header + " ").startsWith(checksum(body) + " ");
  }

  /**
   * Whether the writer's class has no such member, given that the body lacks it.
   *
   * @param omittedByReader whether the reader's own class may omit the member
   */
  boolean lacks(String member, boolean primitive, boolean omittedByReader) {
    if (isDescribed()) {
      return !(header + " ").contains(entry(member) + " ");
    }
    return primitive || (!omittedByReader && (this == SHARED_CLASS || this == STORED_STATE));
  }

  static String entry(String member) {
    return " " + URLEncoder.encode(member, UTF_8);
  }

  /** Returns the CRC-32 of a body in hexadecimal digits. */
  public static String checksum(byte[] body) {
    CRC32 crc = new CRC32();
    crc.update(body);
    return Long.toHexString(crc.getValue());
  }
}
