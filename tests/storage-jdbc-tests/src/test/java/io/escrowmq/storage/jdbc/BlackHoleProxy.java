package io.escrowmq.storage.jdbc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Stands between client and server, and vanishes when told to, as a host does that loses its power:
 * nothing is answered, and no connection ends. Those that it had then stay dead when it is back.
 */
final class BlackHoleProxy implements AutoCloseable {

  private final ServerSocket listening;
  private final int serverPort;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

  /** Counts up whenever it vanishes or comes back; a connection lives in one of these times. */
  private final AtomicInteger age = new AtomicInteger();

  BlackHoleProxy(int serverPort) throws IOException {
    this.serverPort = serverPort;
    this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  int port() {
    return listening.getLocalPort();
  }

  void vanish() {
    age.incrementAndGet();
  }

  void comeBack() {
    age.incrementAndGet();
  }

  @Override
  public void close() throws IOException {
    listening.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        sockets.add(client);
        sockets.add(server);
        int born = age.get();
        Thread.ofVirtual().start(() -> relay(client, server, born));
        Thread.ofVirtual().start(() -> relay(server, client, born));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void relay(Socket from, Socket to, int born) {
    byte[] buffer = new byte[8192];
    try {
      for (int n = from.getInputStream().read(buffer);
          n >= 0;
          n = from.getInputStream().read(buffer)) {
        // Odd times are those in which nobody is there.
        if (born == age.get() && born % 2 == 0) {
          to.getOutputStream().write(buffer, 0, n);
        }
      }
      if (born == age.get()) {
        to.close();
      }
    } catch (IOException ended) {
      // One side is gone.
    }
  }
}
