package io.escrowmq.spring.boot;

import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/** Where the servers are. A bean of this type outweighs the settings {@code escrowmq.client.*}. */
public interface EscrowConnectionDetails extends ConnectionDetails {

  /** Addresses of the servers' name server role, with commas between them. */
  String servers();

  /** User of this application, or an empty text if the servers do not ask. */
  default String user() {
    return "";
  }

  /** The user's secret, or an empty text. */
  default String secret() {
    return "";
  }
}
