package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import java.io.IOException;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts and logs the error that closes a connection, according to the error's cause. */
final class ConnectionErrorReporter {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionErrorReporter.class);

  private ConnectionErrorReporter() {}

  static void report(
      RemotingServerContext node, InetSocketAddress remoteAddress, Throwable reason) {
    switch (reason) {
      case ProtocolException malformed -> {
        node.traffic().count(TrafficMetric.FRAMES_MALFORMED_TOTAL);
        node.faults().report(PeerFaultLog.Kind.MALFORMED, remoteAddress, malformed.getMessage());
      }
      case SSLException broken ->
          node.faults().report(PeerFaultLog.Kind.TLS, remoteAddress, "TLS: " + broken.getMessage());
      case IOException broken ->
          LOG.debug("Connection from {} failed: {}", remoteAddress, broken.getMessage());
      default -> LOG.error("Connection from {} closed after an error", remoteAddress, reason);
    }
  }
}
