package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.access.ForeignText;
import java.net.SocketAddress;
import java.util.concurrent.Executor;

/**
 * The state that all connections share.
 * @param requests the memory for request bodies
 * @param blocking starts a virtual thread for each task
 */
record HttpNode(
    HttpSettings settings,
    ProtocolContext context,
    TrafficMetrics traffic,
    PeerFaults faults,
    FrameMemory.Part requests,
    Executor blocking) {

  private static final int LONGEST_REASON = 200;

  /**
   * Counts and logs malformed input from a client.
   * @return a one-line description of the error
   */
  String malformed(SocketAddress peer, Throwable cause) {
    String why = ForeignText.inOneLine("" + cause.getMessage());
    String told = why.substring(0, Math.min(why.length(), LONGEST_REASON));
    traffic.count(TrafficMetric.FRAMES_MALFORMED_TOTAL);
    faults.report(PeerFaults.Kind.MALFORMED, peer, told);
    return told;
  }
}
