package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Collects the messages that a receiver has received. Thread-safe. */
final class ReceivedMessages implements Consumer<PlainMessage> {

  private final String owner;
  private final List<Arrival> arrivals = new ArrayList<>();
  private final Map<ByteBuffer, Arrival> firstByBody = new HashMap<>();

  ReceivedMessages(String owner) {
    this.owner = owner;
  }

  /** A message and its arrival time, in milliseconds since the epoch. */
  record Arrival(PlainMessage message, long atMs) {}

  @Override
  public synchronized void accept(PlainMessage received) {
    // The server adds the sender's client id and user to messages from devices. Remove both, so
    // that the message equals the one sent.
    Map<String, String> properties = new HashMap<>(received.properties());
    properties.remove(PropertyNames.SENDER_CLIENT_ID);
    properties.remove(PropertyNames.SENDER_USER);
    PlainMessage message = received.withProperties(properties);
    Arrival arrival = new Arrival(message, TimeSource.system().nowMs());
    arrivals.add(arrival);
    firstByBody.putIfAbsent(message.body(), arrival);
  }

  synchronized List<PlainMessage> messages() {
    return arrivals.stream().map(Arrival::message).toList();
  }

  /** Returns the first message with the given body, if it has arrived. */
  synchronized Optional<Arrival> find(ByteBuffer body) {
    return Optional.ofNullable(firstByBody.get(body));
  }

  /** Waits for the message with the given body. */
  Arrival next(ByteBuffer body) {
    return find(body)
        .or(() ->
            KitAwaitility.await(owner + " receives " + KitMessages.title(body))
                .until(() -> find(body), Optional::isPresent))
        .orElseThrow();
  }
}
