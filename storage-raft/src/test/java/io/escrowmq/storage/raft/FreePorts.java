package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds free ports in advance, because members must know each other's ports before they listen. */
public final class FreePorts {

  private FreePorts() {}

  /** Addresses of this machine that nobody listens at now. */
  public static List<Endpoint> find(int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    List<Endpoint> found = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        sockets.add(socket);
        found.add(new Endpoint("127.0.0.1", socket.getLocalPort()));
      }
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }
}
