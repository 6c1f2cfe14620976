package io.escrowmq.test.spring;

import io.escrowmq.spring.boot.EscrowConnectionDetails;
import io.escrowmq.test.EscrowServer;

/**
 * Gives the application the address of its test server.
 *
 * @param server the test server
 */
record TestConnectionDetails(EscrowServer server) implements EscrowConnectionDetails {

  @Override
  public String servers() {
    return server.address();
  }
}
