package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.HeartbeatRequest;
import io.escrowmq.protocol.grpc.v2.HeartbeatResponse;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerServices;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The clients that keep a stream, or lost it and are still heard of, by their own ids. Thread-safe.
 */
final class Clients {

  /** Clients look for another server then. */
  private static final Status STOPPING = Status.UNAVAILABLE.withDescription("shutting down");

  /** So long a client without a stream may be silent; the slowest send a heartbeat every 30 s. */
  static final Duration SILENCE = Duration.ofSeconds(40);

  /** More than these are no clients but an attempt to fill the memory. */
  private static final int MOST_WITHOUT_STREAM = 10_000;

  private final GrpcNode node;
  private final AtomicInteger withoutStream = new AtomicInteger();
  private final Map<Key, Client> open = new ConcurrentHashMap<>();
  private volatile boolean stopping;

  /** Nobody speaks for another user's client. */
  record Key(String clientId, String user) {
    static Key of(GrpcCaller caller) {
      return new Key(caller.clientId(), caller.userName());
    }
  }

  Clients(GrpcNode node) {
    this.node = node;
  }

  GrpcNode node() {
    return node;
  }

  Optional<Client> find(GrpcCaller caller) {
    return find(Key.of(caller));
  }

  Optional<Client> find(Key key) {
    return Optional.ofNullable(open.get(key));
  }

  /** A client opened its stream, in place of one that it may have had. Blocks. */
  void opened(Client client) {
    node.traffic().add(TrafficMetric.CLIENTS, 1);
    Client before = open.put(Key.of(client.origin()), client);
    if (!client.isOpen()) {
      // It was over before this began.
      open.remove(Key.of(client.origin()), client);
    }
    if (before != null) {
      closed(before, Status.ABORTED.withDescription("the client opened another stream"));
    }
    if (stopping) {
      closed(client, STOPPING);
    }
  }

  /** A client is gone, or its stream is ended here. Blocks. */
  void closed(Client client, Status status) {
    boolean leaves = client.leave();
    if (client.end(status)) {
      node.traffic().add(TrafficMetric.CLIENTS, -1);
    } else if (leaves) {
      withoutStream.decrementAndGet();
    }
    open.remove(Key.of(client.origin()), client);
    if (leaves) {
      leaveGroups(client);
    }
  }

  /**
   * A client's stream is over. It leaves its groups until its next heartbeat, and has what it has
   * for as long as these come. Blocks.
   */
  void lost(Client client, Status status) {
    client.heardOf(node.context().time().nanos());
    boolean room =
        client.heartbeat().isPresent()
            && client.describedBytes() <= FrameMemory.SMALL_BYTES
            && withoutStream.get() < MOST_WITHOUT_STREAM;
    if (!room || stopping || find(client.origin()).filter(client::equals).isEmpty()) {
      closed(client, status);
    } else if (client.end(status)) {
      withoutStream.incrementAndGet();
      node.traffic().add(TrafficMetric.CLIENTS, -1);
      leaveGroups(client);
    }
  }

  private void leaveGroups(Client client) {
    BrokerServices services = node.context().services();
    if (!services.isNameServer()) {
      services.groups().connectionClosed(client);
    }
  }

  /** Forgets clients without a stream that are silent. Blocks. */
  void forgetSilent() {
    long now = node.context().time().nanos();
    open.values().stream()
        .filter(client -> !client.hasStream())
        .filter(client -> now - client.lastWordNanos() > SILENCE.toNanos())
        .forEach(client -> closed(client, Status.CANCELLED));
  }

  /** How long ago the client was heard of; empty if it is gone. */
  OptionalLong silentNanos(Key key) {
    Client client = open.get(key);
    if (client == null) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        client.hasStream() ? 0 : node.context().time().nanos() - client.lastWordNanos());
  }

  /** Ends every stream, and those that are opened from now on. Blocks. */
  void closeAll() {
    stopping = true;
    open.values().forEach(client -> closed(client, STOPPING));
  }

  /** Tells the broker what the client says about itself. Blocks. */
  void register(Client client) {
    if (client.origin().services().isNameServer()) {
      // Some clients keep a stream here too, beside those to the brokers.
      return;
    }
    client
        .heartbeat()
        .ifPresent(beat -> {
          boolean _ = client.origin().services().groups().heartbeat(client, beat);
        });
  }

  /** The client's next message to the topic is one that it may be asked about. */
  CompletionStage<Void> producing(GrpcCaller caller, String topic) {
    int most = node.settings().limits().subscriptions();
    Optional<Client> client = find(caller).filter(it -> it.produces(topic, most));
    return client.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> register(client.get()), node.blocking());
  }

  /** Blocks. */
  HeartbeatResponse heartbeat(HeartbeatRequest call, GrpcCaller from) {
    Client client =
        find(from)
            .filter(it -> it.heartbeat().isPresent())
            .orElseThrow(() ->
                new CallException(
                    Code.UNRECOGNIZED_CLIENT_TYPE,
                    "client "
                        + from.clientId()
                        + " has not said what it is: its settings come first, by Telemetry"));
    client.heardOf(node.context().time().nanos());
    register(client);
    client.begun();
    return HeartbeatResponse.newBuilder().setStatus(Refusals.OK).build();
  }

  /** A client says that it leaves. Blocks. */
  void left(GrpcCaller from) {
    find(from).ifPresent(client -> closed(client, Status.OK));
  }
}
