package io.escrowmq.protocol.remoting.wire;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The header of one remoting frame: a request if bit 0 of the flag is clear, otherwise the response
 * to the request with the same opaque number. Immutable, except that the field map is not copied.
 *
 * @param code the request or response code; POP codes that the binary encoding truncated to 16 bits
 *     are already restored
 * @param language the programming language that the peer reports
 * @param version the peer's release as an ordinal of the official version list, or 0 if unknown
 * @param opaque correlates a response with its request; chosen by the sender of the request
 * @param flag bit 0 = response, bit 1 = one-way (no response)
 * @param remark human-readable text, usually the reason for a failure
 * @param extFields the fields specific to the request or response
 * @param encoding the encoding in which the header was received or is to be written
 */
public record RemotingCommand(
    int code,
    ClientLanguage language,
    int version,
    int opaque,
    int flag,
    @Nullable String remark,
    Map<String, String> extFields,
    HeaderEncoding encoding) {

  /** Set in {@link #flag} of a response. */
  public static final int RESPONSE_BIT = 1;

  /** Set in {@link #flag} of a request that must not get a response. */
  public static final int ONE_WAY_BIT = 1 << 1;

  /**
   * The release that this server reports, as an ordinal of the official version list (5.5.0).
   * Clients remember the version in the heartbeat response and refuse some features if it is below
   * 232 (4.1.0).
   */
  public static final int SERVER_VERSION = 513;

  /** Whether this is a response. */
  public boolean response() {
    return (flag & RESPONSE_BIT) != 0;
  }

  /** Whether the sender expects no response. */
  public boolean oneWay() {
    return (flag & ONE_WAY_BIT) != 0;
  }

  /** Creates a response to this request, with the request's header encoding and opaque number. */
  public RemotingCommand createResponse(
      int code, @Nullable String remark, Map<String, String> fields) {
    return new RemotingCommand(
        code, ClientLanguage.JAVA, SERVER_VERSION, opaque, RESPONSE_BIT, remark, fields, encoding);
  }

  /** Creates a request from the server to a client. */
  public static RemotingCommand request(
      int code, int opaque, boolean oneWay, Map<String, String> fields, HeaderEncoding encoding) {
    return new RemotingCommand(
        code,
        ClientLanguage.JAVA,
        SERVER_VERSION,
        opaque,
        oneWay ? ONE_WAY_BIT : 0,
        null,
        fields,
        encoding);
  }
}
