package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest.Wish;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Holds the shared server and the clients that are closed with it. Thread-safe. */
final class KitClients implements AutoCloseable {

  private final List<ProtocolUnderTest> protocols;
  private final ServerUnderTest.Shared server;
  private final Deque<AutoCloseable> clients = new ArrayDeque<>();
  private final Map<String, Sender> senders = new HashMap<>();
  private final AtomicInteger names = new AtomicInteger();

  KitClients(List<ProtocolUnderTest> protocols, ServerUnderTest.Shared server) {
    this.protocols = List.copyOf(protocols);
    this.server = server;
  }

  ServerUnderTest.Shared server() {
    return server;
  }

  /** Returns the protocols under test and the other protocols of the server. */
  List<ProtocolUnderTest> allProtocols() {
    List<ProtocolUnderTest> allProtocols = new ArrayList<>(protocols);
    allProtocols.addAll(server.others());
    return allProtocols;
  }

  /** Returns a new name for a topic, group or user, which no other test uses on this server. */
  String name(String purpose) {
    return "kit-" + purpose + "-" + names.incrementAndGet();
  }

  /** Returns the protocol's sender that all tests share. It is logged in as the administrator. */
  Sender sender(ProtocolUnderTest protocol) throws Exception {
    return sender(protocol, "everything");
  }

  /** Returns the sender that all tests with the given purpose share. */
  Sender sender(ProtocolUnderTest protocol, String purpose) throws Exception {
    synchronized (senders) {
      Sender known = senders.get(protocol.id() + " for " + purpose);
      if (known == null) {
        known = new SharedSender(sender(protocol, server.administrator()));
        senders.put(protocol.id() + " for " + purpose, known);
      }
      return known;
    }
  }

  Sender sender(ProtocolUnderTest protocol, Login login) throws Exception {
    return closeWithServer(protocol.sender(server, login));
  }

  ReceivedMessages inbox(ProtocolUnderTest protocol, String topic, boolean inOrder)
      throws Exception {
    return inbox(protocol, server.administrator(), new Wish(topic, name("readers"), inOrder));
  }

  ReceivedMessages inbox(ProtocolUnderTest protocol, Login login, Wish spec) throws Exception {
    ReceivedMessages receivedMessages = new ReceivedMessages(protocol.id());
    receive(protocol, login, spec, receivedMessages);
    return receivedMessages;
  }

  void receive(
      ProtocolUnderTest protocol, Login login, Wish spec, ReceivedMessages receivedMessages)
      throws Exception {
    closeWithServer(protocol.receiver(server, login, spec, receivedMessages));
  }

  private <T extends AutoCloseable> T closeWithServer(T client) {
    synchronized (clients) {
      clients.push(client);
    }
    return client;
  }

  /** Sends a message, within a transaction if the protocol cannot send plain messages. */
  static void deliver(ProtocolUnderTest protocol, Sender sender, PlainMessage message)
      throws Exception {
    if (protocol.cannotSend().containsKey(MessageKind.PLAIN)) {
      sender.hold(message).commit();
    } else {
      sender.send(message);
    }
  }

  /** Closes the clients, and then the server. */
  @Override
  public void close() throws Exception {
    synchronized (clients) {
      while (!clients.isEmpty()) {
        clients.pop().close();
      }
    }
    server.close();
  }
}
