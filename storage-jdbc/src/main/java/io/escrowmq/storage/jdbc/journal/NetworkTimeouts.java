package io.escrowmq.storage.jdbc.journal;

import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The network timeouts for a host that may disappear silently. A statement timeout does not help in
 * that case, because it depends on the database, which must either enforce the timeout or receive
 * the driver's cancellation.
 *
 * @param connectSeconds the connect timeout
 * @param readSeconds the socket read timeout, which must be longer than any statement may take
 */
record NetworkTimeouts(int connectSeconds, int readSeconds) {

  private static final int CANCEL_SECONDS = 1;

  /** Returns the timeouts as properties of the URL's driver. Values in the URL take precedence. */
  Map<String, String> properties(String url) {
    if (url.startsWith("jdbc:postgresql:")) {
      return Map.of(
          "connectTimeout", Integer.toString(connectSeconds),
          "loginTimeout", Integer.toString(connectSeconds),
          "socketTimeout", Integer.toString(readSeconds),
          // The cancellation request needs a timeout too, because a statement that timed out waits
          // for that request.
          "cancelSignalTimeout", Integer.toString(CANCEL_SECONDS),
          "tcpKeepAlive", "true");
    }
    if (url.startsWith("jdbc:mariadb:")) {
      return Map.of(
          "connectTimeout", ms(connectSeconds),
          "socketTimeout", ms(readSeconds),
          "tcpKeepAlive", "true");
    }
    return url.startsWith("jdbc:h2:") ? Map.of("NETWORK_TIMEOUT", ms(readSeconds)) : Map.of();
  }

  private static String ms(int seconds) {
    return Long.toString(TimeUnit.SECONDS.toMillis(seconds));
  }
}
