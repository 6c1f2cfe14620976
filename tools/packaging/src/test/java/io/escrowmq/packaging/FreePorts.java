package io.escrowmq.packaging;

import java.io.IOException;
import java.net.ServerSocket;

/** Finds ports for servers whose addresses must be known before they start. */
final class FreePorts {
  private FreePorts() {}

  /**
   * Returns the first of some free ports in a row.
   *
   * @param from below the range of ephemeral ports, and different for each test class
   */
  static int consecutive(int from, int count) {
    int first = from;
    for (int port = first; port < first + count; port++) {
      try {
        new ServerSocket(port).close();
      } catch (IOException taken) {
        first = port + 1;
      }
    }
    return first;
  }
}
