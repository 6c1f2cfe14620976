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
 * Sends each group member one offset reset notification, regardless of the number of broker names.
 * Tools reset a group under one name after another. A client takes ten seconds per notification,
 * and each further notification meanwhile blocks a thread that the client needs for responses. The
 * client therefore stalls once it has as many notifications as processors (seen in the push client
 * 5.5.0, {@code MQClientInstance.resetOffset}). To avoid that, resets are collected until every
 * name has reported or a short timeout expires. Thread-safe.
 */
final class OffsetResetCoalescer {

  private record Key(String consumerGroup, String topic) {}

  /** The offsets collected since the last notification, by the index of the broker name. */
  private static final class PendingReset {
    private final Map<Integer, Map<QueueId, Long>> parts = new TreeMap<>();
  }

  private final BrokerServices broker;
  private final List<String> names;
  private final Executor delayedExecutor;
  private final Map<Key, PendingReset> waiting = new HashMap<>();

  /**
   * Creates a coalescer. {@code delayedExecutor} runs a task after the time that a tool needs to
   * contact every name.
   */
  OffsetResetCoalescer(BrokerServices broker, List<String> names, Executor delayedExecutor) {
    this.broker = broker;
    this.names = List.copyOf(names);
    this.delayedExecutor = delayedExecutor;
  }

  /**
   * Adds the reset offsets of the broker name with this index. The queues have their external
   * numbers.
   */
  void add(int index, String consumerGroup, String topic, Map<QueueId, Long> offsets) {
    Key key = new Key(consumerGroup, topic);
    PendingReset pendingReset;
    boolean first;
    boolean complete;
    synchronized (waiting) {
      pendingReset = waiting.computeIfAbsent(key, _ -> new PendingReset());
      first = pendingReset.parts.isEmpty();
      pendingReset.parts.computeIfAbsent(index, _ -> new HashMap<>()).putAll(offsets);
      complete = pendingReset.parts.size() == names.size();
      if (complete) {
        waiting.remove(key);
      }
    }
    if (complete) {
      notifyMembers(key, pendingReset.parts);
    } else if (first) {
      delayedExecutor.execute(() -> onTimeout(key, pendingReset));
    }
  }

  private void onTimeout(Key key, PendingReset pendingReset) {
    synchronized (waiting) {
      if (waiting.get(key) != pendingReset) {
        return;
      }
      waiting.remove(key);
    }
    notifyMembers(key, pendingReset.parts);
  }

  private void notifyMembers(Key key, Map<Integer, Map<QueueId, Long>> parts) {
    Map<String, NamedConnection> clients = new LinkedHashMap<>();
    for (GroupDirectory.Consumer member :
        broker.operations().groups().consumers(key.consumerGroup())) {
      if (member.connection() instanceof NamedConnection named && named.isOpen()) {
        clients.putIfAbsent(member.clientId(), named);
      }
    }
    for (NamedConnection client : clients.values()) {
      int own = client.queueNumberMapping().index();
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
