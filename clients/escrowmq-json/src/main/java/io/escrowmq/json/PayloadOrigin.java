package io.escrowmq.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.escrowmq.json.MemberCheck.Expected;
import java.net.URLEncoder;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The facts that a message states about its writer. JSON alone does not show whether an absent
 * member is an omitted null, or is missing from the writer's class. Immutable.
 */
public final class PayloadOrigin {
  /**
   * The header with the body's CRC-32, which exposes a header that another program has copied to a
   * new body. If the sender's mapper may omit a member, the members of each class follow, as in
   * {@code 9a0b | to !cents | iban}. The names are URL-encoded, and {@code !} marks one that is
   * always written.
   */
  public static final String HEADER = "ESCROW_OMITS";

  /** A sender that may omit any null. */
  public static final PayloadOrigin UNKNOWN = new PayloadOrigin(null);

  /** A version of the reader's class, which omits the same members as the reader's. */
  public static final PayloadOrigin SHARED_CLASS = new PayloadOrigin(null);

  /** Like {@link #SHARED_CLASS}, but a field that the class has gained keeps its initial value. */
  public static final PayloadOrigin STORED_STATE = new PayloadOrigin(null);

  /** The header of this body, with a trailing space. */
  private final @Nullable String header;

  private PayloadOrigin(@Nullable String header) {
    this.header = header;
  }

  /** Returns the origin of a message with this value of {@link #HEADER}. */
  public static PayloadOrigin of(@Nullable String header, byte[] body) {
    return header != null && (header + " ").startsWith(checksum(body) + " ")
        ? new PayloadOrigin(header + " ")
        : UNKNOWN;
  }

  /** Whether the sender has described this body. */
  public boolean isDescribed() {
    return header != null;
  }

  /**
   * Whether the writer's class has no such member, given that an object lacks it.
   *
   * @param present the members of the object, which show the class that has written it
   */
  boolean lacks(Expected member, List<String> present) {
    if (header == null) {
      return member.primitive() || (!member.omitted() && this != UNKNOWN);
    }
    List<String> listed = present.stream().filter(name -> lists(header, name)).toList();
    List<String> writers =
        Stream.of(header.split("\\|", -1))
            .filter(it -> listed.stream().allMatch(name -> lists(it, name)))
            .toList();
    String omitted = entry(member.name(), true) + " ";
    return (writers.isEmpty() ? List.of(header) : writers)
        .stream().noneMatch(it -> it.contains(omitted));
  }

  private static boolean lists(String entries, String member) {
    return entries.contains(entry(member, true) + " ")
        || entries.contains(entry(member, false) + " ");
  }

  /** Returns the value of {@link #HEADER} for a body that consists of these classes. */
  static String headerOf(byte[] body, List<PayloadClass> classes) {
    if (classes.stream().noneMatch(it -> it.omits)) {
      return checksum(body);
    }
    // An object with unwrapped parts has the members of several classes.
    String separator = classes.stream().anyMatch(it -> it.unwraps) ? "" : " |";
    return classes.stream()
        .map(it -> separator + it.entries)
        .collect(joining("", checksum(body), ""));
  }

  static String entry(String member, boolean omitted) {
    return (omitted ? " " : " !") + URLEncoder.encode(member, UTF_8);
  }

  /** Returns the CRC-32 of a body in hexadecimal digits. */
  public static String checksum(byte[] body) {
    CRC32 crc = new CRC32();
    crc.update(body);
    return Long.toHexString(crc.getValue());
  }
}
