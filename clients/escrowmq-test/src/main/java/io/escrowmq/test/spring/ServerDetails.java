package io.escrowmq.test.spring;

import io.escrowmq.spring.boot.EscrowConnectionDetails;
import io.escrowmq.test.EscrowServer;

/**
 * Tells the application where the server of its test is.
 *
 * @param server this one
 */
record ServerDetails(EscrowServer server) implements EscrowConnectionDetails {

  @Override
  public String servers() {
    return server.address();
  }
}
