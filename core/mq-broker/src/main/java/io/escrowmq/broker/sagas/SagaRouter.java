package io.escrowmq.broker.sagas;

import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.saga.coordinator.SagaDigests;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Finds the shard for a start, cancellation or reply whose saga this shard does not have. A new
 * saga runs on its home shard, which follows from its key. A saga that began before the catalog was
 * active can be on any shard, so the home shard searches the others first. Thread-safe; blocks.
 */
public final class SagaRouter {

  /** The property of a forwarded reply that names the shard that received the reply first. */
  private static final String FIRST_SHARD = "EMQ_SAGA_FIRST_SHARD";

  private static final int MAX_REMEMBERED_STARTS = 4_096;
  private static final int MAX_ARRIVAL_POLLS = 100;
  private static final Duration ARRIVAL_POLL_INTERVAL = Duration.ofMillis(20);

  private final PeerShards peers;
  private final TimeSource time;
  private final Supplier<Optional<TopicLayout>> layout;
  private final Map<Integer, String> secrets = new ConcurrentHashMap<>();

  /** The name and key of the latest forwarded starts, oldest first. Guarded by its own monitor. */
  private final SequencedSet<List<String>> forwardedStarts = new LinkedHashSet<>();

  /**
   * Creates the router of one shard.
   *
   * @param layout returns the stored layout of the saga topic; empty until the catalog is active
   */
  public SagaRouter(PeerShards peers, TimeSource time, Supplier<Optional<TopicLayout>> layout) {
    this.peers = peers;
    this.time = time;
    this.layout = layout;
  }

  /** Returns the home shard of a key, unless this shard starts such a saga itself. */
  private Optional<Integer> otherHome(String key) {
    return layout.get().map(it -> it.queueOf(key).shard()).filter(it -> it != peers.self());
  }

  /**
   * Waits briefly until a saga whose start this shard has forwarded exists, so that the caller
   * finds the saga on its shard afterwards.
   */
  void awaitArrival(String saga, String key) {
    synchronized (forwardedStarts) {
      if (!forwardedStarts.contains(List.of(saga, key))) {
        return;
      }
    }
    for (int polls = 0; polls < MAX_ARRIVAL_POLLS; polls++) {
      if (otherShards().stream().anyMatch(it -> isOn(it, saga, key))
          || !time.sleep(ARRIVAL_POLL_INTERVAL)) {
        return;
      }
    }
  }

  private ForwardedMessage forward(int shard, Message message, SagaInputMessage.Keyed input) {
    synchronized (forwardedStarts) {
      if (input instanceof SagaInputMessage.Start) {
        forwardedStarts.addLast(List.of(input.saga(), input.key()));
      }
      if (forwardedStarts.size() > MAX_REMEMBERED_STARTS) {
        forwardedStarts.removeFirst();
      }
    }
    return new ForwardedMessage(shard, message.copy(), DeliveryTimes.NOW);
  }

  private boolean isOn(int shard, String saga, String key) {
    try {
      return secretOf(shard)
          .map(secret -> SagaDigests.sagaId(secret, saga, key))
          .flatMap(new SagaTables(peers.tables(shard))::saga)
          .isPresent();
    } catch (StorageException _) {
      return false; // the caller's own request to that shard reports the failure
    }
  }

  /** Returns empty if the shard has no secret, and so no saga. */
  private Optional<String> secretOf(int shard) {
    if (!secrets.containsKey(shard)) {
      new SagaTables(peers.tables(shard)).findSecret().ifPresent(it -> secrets.put(shard, it));
    }
    return Optional.ofNullable(secrets.get(shard));
  }

  /** Returns the other shards that can have sagas. */
  private List<Integer> otherShards() {
    return layout
        .get()
        .map(it -> it.shards().stream())
        .orElseGet(() -> IntStream.range(0, peers.count()).boxed())
        .filter(it -> it != peers.self())
        .toList();
  }

  Lookup lookup(Collection<SagaInputMessage> inputs) {
    return new Lookup(inputs);
  }

  /** Routes the events of one batch, with at most one read of each shard. Used by one thread. */
  final class Lookup {

    private final Collection<SagaInputMessage> inputs;

    /** The inputs whose sagas a shard has; empty if the shard cannot be read. */
    private final Map<Integer, Optional<Set<SagaInputMessage>>> found = new HashMap<>();

    private Lookup(Collection<SagaInputMessage> inputs) {
      this.inputs = inputs;
    }

    /**
     * Returns the forward of a start or cancellation, or empty if the saga belongs here. A shard
     * that cannot be read may have the saga, so it gets the message, and returns it otherwise.
     */
    Optional<ForwardedMessage> route(Message message, SagaInputMessage.Keyed input) {
      if (layout.get().isEmpty() && input instanceof SagaInputMessage.Start) {
        return Optional.empty();
      }
      return otherHome(input.key())
          .or(() -> ownerOf(input))
          .or(() -> otherShards().stream().filter(it -> foundOn(it).isEmpty()).findFirst())
          .map(shard -> forward(shard, message, input));
    }

    /**
     * Returns the forward of a reply. Reads can fail or be stale, so a reply whose saga no shard
     * shows visits all shards in turn. Returns empty on the last one.
     */
    Optional<ForwardedMessage> route(Message message, SagaInputMessage.Answer reply) {
      int first =
          message
              .property(FIRST_SHARD)
              .filter(it -> it.matches("[0-9]{1,4}"))
              .map(Integer::valueOf)
              .orElse(peers.self());
      Comparator<Integer> turn = Comparator.comparing(it -> it - first, Integer::compareUnsigned);
      // A reply's own properties have no effect, and may leave no room for another one.
      String properties = MessageProperties.append("", FIRST_SHARD, Integer.toString(first));
      return ownerOf(reply)
          .or(() ->
              otherShards().stream().filter(it -> turn.compare(it, peers.self()) > 0).min(turn))
          .map(shard ->
              new ForwardedMessage(
                  shard,
                  message.toBuilder().propertiesText(properties).build(),
                  DeliveryTimes.NOW));
    }

    private Optional<Integer> ownerOf(SagaInputMessage input) {
      return otherShards().stream()
          .filter(it -> foundOn(it).orElse(Set.of()).contains(input))
          .findFirst();
    }

    private Optional<Set<SagaInputMessage>> foundOn(int shard) {
      return found.computeIfAbsent(shard, this::read);
    }

    private Optional<Set<SagaInputMessage>> read(int shard) {
      try {
        IdentityHashMap<SagaInputMessage, Bytes> ids = new IdentityHashMap<>();
        Optional<String> secret =
            inputs.stream().anyMatch(SagaInputMessage.Keyed.class::isInstance)
                ? secretOf(shard)
                : Optional.empty();
        inputs.forEach(
            input -> idOf(secret, input).ifPresent(id -> ids.put(input, Bytes.utf8(id))));
        List<Bytes> keys = ids.values().stream().distinct().sorted().toList();
        ids.values().retainAll(peers.tables(shard).getAll(SagaTables.SAGAS, keys).keySet());
        return Optional.of(ids.keySet());
      } catch (StorageException e) {
        // The forwarder's poll of the same tables reports the failure.
        return Optional.empty();
      }
    }

    private static Optional<String> idOf(Optional<String> secret, SagaInputMessage input) {
      return switch (input) {
        case SagaInputMessage.Keyed keyed ->
            secret.map(it -> SagaDigests.sagaId(it, keyed.saga(), keyed.key()));
        case SagaInputMessage.Answer reply -> Optional.of(reply.token().sagaId());
      };
    }
  }
}
