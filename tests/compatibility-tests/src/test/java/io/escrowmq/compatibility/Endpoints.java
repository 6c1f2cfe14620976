package io.escrowmq.compatibility;

import io.escrowmq.server.process.ServerProcess;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;

/** Finds the listeners of a server whose ports the operating system chose. */
final class Endpoints {
  private Endpoints() {}

  static InetSocketAddress address(ServerProcess server, String role) {
    int port = URI.create("//" + server.endpoint(role)).getPort();
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }
}
