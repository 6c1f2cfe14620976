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
 * What all connections share.
 *
 * @param requests memory for their bodies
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
   * A client has sent what nobody can read.
   *
   * @return what is wrong with it, in one line
   */
  String malformed(SocketAddress peer, Throwable cause) {
    String why = ForeignText.inOneLine("" + cause.getMessage());
    String told = why.substring(0, Math.min(why.length(), LONGEST_REASON));
    traffic.count(TrafficMetric.FRAMES_MALFORMED_TOTAL);
    faults.report(PeerFaults.Kind.MALFORMED, peer, told);
    return told;
  }
}
