package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The network between member processes. Each ordered pair of members has a relay, which can hold
 * back the traffic in one direction: connections stay open and nothing arrives, as with a broken
 * cable. Each member has its own hosts file with addresses that only it uses, so that a relay knows
 * the caller.
 */
final class MemberLinks implements AutoCloseable {

  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int PLUG_TIMEOUT_MS = 20;

  private final Path folder;
  private final List<Endpoint> addresses = new ArrayList<>();
  private final Map<Way, ServerSocket> relays = new HashMap<>();
  private final List<Socket> open = new ArrayList<>();
  private final List<Socket> plugs = new ArrayList<>();
  private final Set<Way> cut = new HashSet<>();
  private boolean closed;

  /** The direction from one member to another. */
  private record Way(int from, int to) {
    Way back() {
      return new Way(to, from);
    }
  }

  MemberLinks(Path folder, int members) throws IOException {
    this.folder = folder;
    for (Endpoint free : FreePorts.find(members)) {
      addresses.add(new Endpoint("member-" + addresses.size(), free.getPort()));
    }
    for (int from = 0; from < members; from++) {
      List<String> names = new ArrayList<>();
      for (int to = 0; to < members; to++) {
        names.add(address(from, to) + " member-" + to);
      }
      Files.write(hosts(from), names);
    }
  }

  /** Returns the addresses by which the members know each other. */
  List<Endpoint> addresses() {
    return List.copyOf(addresses);
  }

  /** The hosts file of a member, for its {@code jdk.net.hosts.file}. */
  Path hosts(int member) {
    return folder.resolve("hosts-" + member);
  }

  /** Returns the member's address as the viewer resolves it. */
  private static String address(int viewer, int member) {
    return "127.%d.0.%d".formatted(20 + viewer, 1 + member);
  }

  /** Accepts connections to the member, whose process has started. */
  synchronized void up(int member) throws IOException {
    for (int from = 0; from < addresses.size(); from++) {
      if (from != member) {
        relay(new Way(from, member));
      }
    }
  }

  /** The member's process ended: connections to it are refused. */
  synchronized void down(int member) throws IOException {
    for (Map.Entry<Way, ServerSocket> relay : relays.entrySet()) {
      if (relay.getKey().to() == member) {
        relay.getValue().close();
      }
    }
  }

  /** Holds back all traffic from one member to the other, until {@link #heal}. */
  synchronized void cut(int from, int to) throws IOException {
    Way way = new Way(from, to);
    boolean plugged = cut.contains(way.back());
    if (from != to && cut.add(way) && !plugged) {
      plug(way);
      plug(way.back());
    }
  }

  /** Cuts all traffic to the member. */
  void cutTo(int member) throws IOException {
    for (int other = 0; other < addresses.size(); other++) {
      cut(other, member);
    }
  }

  /** Cuts all traffic from the member. */
  void cutFrom(int member) throws IOException {
    for (int other = 0; other < addresses.size(); other++) {
      cut(member, other);
    }
  }

  /** Delivers the data that was held back, and ends all cuts. */
  synchronized void heal() throws IOException {
    cut.clear();
    for (Socket plug : plugs) {
      plug.close();
    }
    plugs.clear();
    notifyAll();
  }

  /**
   * Fills the accept backlog of a relay, which accepts no connections while it is cut. The kernel
   * then drops further connection attempts without a response.
   */
  private void plug(Way way) throws IOException {
    ServerSocket relay = relays.get(way);
    while (relay != null && !relay.isClosed()) {
      Socket plug = new Socket();
      try {
        plug.connect(relay.getLocalSocketAddress(), PLUG_TIMEOUT_MS);
        plugs.add(plug);
      } catch (SocketTimeoutException e) {
        plug.close();
        return;
      }
    }
  }

  private synchronized void awaitOpen(Way way) throws InterruptedException {
    while (cut.contains(way) && !closed) {
      wait();
    }
  }

  private void relay(Way way) throws IOException {
    int port = addresses.get(way.to()).getPort();
    ServerSocket server =
        new ServerSocket(port, 1, InetAddress.getByName(address(way.from(), way.to())));
    relays.put(way, server);
    var _ = Thread.ofVirtual().start(() -> accept(way, server));
  }

  private void accept(Way way, ServerSocket server) {
    try {
      while (!server.isClosed()) {
        awaitOpen(way);
        awaitOpen(way.back());
        Socket caller = server.accept();
        keep(caller);
        var _ = Thread.ofVirtual().start(() -> connect(way, caller));
      }
    } catch (IOException e) {
      // Closed.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void connect(Way way, Socket caller) {
    int port = addresses.get(way.to()).getPort();
    try (caller;
        Socket called = new Socket()) {
      keep(called);
      awaitOpen(way);
      awaitOpen(way.back());
      called.connect(new InetSocketAddress(address(way.to(), way.to()), port));
      Thread answers = Thread.ofVirtual().start(() -> pass(way.back(), called, caller));
      pass(way, caller, called);
      answers.join();
    } catch (IOException e) {
      // The member is down, so the caller sees a closed connection.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Forwards data until one socket closes, and then closes both. */
  private void pass(Way way, Socket from, Socket to) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        awaitOpen(way);
        out.write(buffer, 0, length);
      }
    } catch (IOException e) {
      // Closed by the other direction, or by a member that ended.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void keep(Socket opened) {
    open.add(opened);
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    heal();
    for (ServerSocket relay : relays.values()) {
      relay.close();
    }
    for (Socket socket : open) {
      socket.close();
    }
  }
}
