package io.escrowmq.protocol.http.alibaba;

import java.util.Map;

/**
 * An error with the codes that the SDKs know (source:
 * https://help.aliyun.com/document_detail/274496.html).
 */
public record AlibabaError(int status, String code, String message) {

  static final String ERROR = "Error";

  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int INTERNAL_SERVER_ERROR = 500;

  private static final String THROTTLED = "QpsLimitExceeded";
  private static final String NO_CONSUMERS = "SubscriptionNotExist";

  private static final Map<String, String> CODES =
      Map.of(
          "TOPIC_NOT_FOUND", "TopicNotExist",
          "GROUP_NOT_FOUND", NO_CONSUMERS,
          "SUBSCRIPTION_NOT_FOUND", NO_CONSUMERS,
          "NO_PERMISSION", "AccessDenied",
          "OVERLOADED", THROTTLED,
          "THROTTLED", THROTTLED,
          "TOO_MANY_LOGINS", THROTTLED);

  /** The response to a poll that timed out without messages, which the SDKs expect as an error. */
  public static final AlibabaError NOTHING =
      new AlibabaError(NOT_FOUND, ReceiptFault.GONE, "There is no message.");

  /**
   * Converts an error of the server.
   *
   * @param code the server's own machine-readable code
   * @param message the error, its cause and the remedy
   */
  public static AlibabaError of(int status, String code, String message) {
    if (status == UNAUTHORIZED) {
      // Responds with 403, because on a 401 the SDKs' HTTP library would try another authentication
      // scheme.
      return new AlibabaError(
          FORBIDDEN,
          "SignatureDoesNotMatch",
          "The request is not signed by a user of this server. Give the SDK a user's name"
              + " as access key and that user's secret as secret key.");
    }
    String fallbackCode = status < INTERNAL_SERVER_ERROR ? "InvalidArgument" : "InternalError";
    return new AlibabaError(status, CODES.getOrDefault(code, fallbackCode), message);
  }

  /**
   * Serializes the error with all four elements, because some SDKs fail without them.
   *
   * @param requestId the id that the client shows to its user
   */
  public byte[] xml(String requestId) {
    XmlDocumentWriter xml = new XmlDocumentWriter(ERROR);
    xml.text("Code", code);
    xml.text("Message", message);
    xml.text("RequestId", requestId);
    xml.text("HostId", "EscrowMQ");
    return xml.done();
  }
}
