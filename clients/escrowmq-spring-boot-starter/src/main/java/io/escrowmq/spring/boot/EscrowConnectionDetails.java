package io.escrowmq.spring.boot;

import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/**
 * The connection details of the servers. A bean of this type overrides the settings {@code
 * escrowmq.client.*}.
 */
public interface EscrowConnectionDetails extends ConnectionDetails {

  /** Returns the comma-separated addresses of the name servers. */
  String servers();

  /**
   * Returns the user name of this application; empty if the servers do not require authentication.
   */
  default String user() {
    return "";
  }

  /** Returns the user's secret, or an empty string. */
  default String secret() {
    return "";
  }
}
