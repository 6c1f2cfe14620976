package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/**
 * Sends each member one offset reset notification, regardless of the number of broker names. Tools reset a group under one name after another. A client takes ten seconds per notification and blocks the next notification on a thread that its responses need, so it stalls once it has as many notifications as processors (seen in the push client 5.5.0, {@code MQClientInstance.resetOffset}). The resets are therefore collected until every name has reported or a short timeout expires. Thread-safe.
 */
final class ResetRelay {

  private record Key(String consumerGroup, String topic) {}

  /**
   * The offsets collected since the last notification, by the index of the name.
   */
  private static final class Round {
    private final Map<Integer, Map<QueueId, Long>> parts = new TreeMap<>();
  }

  private final BrokerServices broker;
  private final List<String> names;
  private final Executor momentLater;
  private final Map<Key, Round> waiting = new HashMap<>();

  /**
   * Creates a coalescer. {@code momentLater} runs a task after the time that a tool needs to contact every name.
   */
  ResetRelay(BrokerServices broker, List<String> names, Executor momentLater) {
    this.broker = broker;
    this.names = List.copyOf(names);
    this.momentLater = momentLater;
  }

  /**
   * Adds a reset of one name's queues, given by that name's queue numbers.
   */
  void add(int index, String consumerGroup, String topic, Map<QueueId, Long> offsets) {
    Key key = new Key(consumerGroup, topic);
    Round round;
    boolean first;
    boolean complete;
    synchronized (waiting) {
      round = waiting.computeIfAbsent(key, _ -> new Round());
      first = round.parts.isEmpty();
      round.parts.computeIfAbsent(index, _ -> new HashMap<>()).putAll(offsets);
      complete = round.parts.size() == names.size();
      if (complete) {
        waiting.remove(key);
      }
    }
    if (complete) {
      tell(key, round.parts);
    } else if (first) {
      momentLater.execute(() -> timeOver(key, round));
    }
  }

  private void timeOver(Key key, Round round) {
    synchronized (waiting) {
      if (waiting.get(key) != round) {
        return;
      }
      waiting.remove(key);
    }
    tell(key, round.parts);
  }

  private void tell(Key key, Map<Integer, Map<QueueId, Long>> parts) {
    Map<String, NamedConnection> clients = new LinkedHashMap<>();
    for (GroupDirectory.Consumer member :
        broker.operations().groups().consumers(key.consumerGroup())) {
      if (member.connection() instanceof NamedConnection named && named.isOpen()) {
        clients.putIfAbsent(member.clientId(), named);
      }
    }
    for (NamedConnection client : clients.values()) {
      int own = client.share().index();
      Map<String, Map<QueueId, Long>> elsewhere = new TreeMap<>();
      parts.forEach((index, offsets) -> {
        if (index != own) {
          elsewhere.put(names.get(index), offsets);
        }
      });
      // A client that misses the push is closing, and reads its offset again when it reconnects.
      boolean _ =
          client
              .connection()
              .push(
                  new ServerPush.OffsetsReset(
                      key.topic(),
                      key.consumerGroup(),
                      parts.getOrDefault(own, Map.of()),
                      elsewhere));
    }
  }
}
