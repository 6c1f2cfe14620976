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
 * Tracks, by client id, the clients that have a telemetry stream, or have lost it and still send heartbeats. Thread-safe.
 */
final class Clients {

  /**
   * On this status, clients fail over to another server.
   */
  private static final Status STOPPING = Status.UNAVAILABLE.withDescription("shutting down");

  /**
   * The timeout for a client without a stream; the slowest clients send a heartbeat every 30 s.
   */
  static final Duration SILENCE = Duration.ofSeconds(40);

  /**
   * More clients without a stream are treated as an attempt to exhaust memory.
   */
  private static final int MOST_WITHOUT_STREAM = 10_000;

  private final GrpcNode node;
  private final AtomicInteger withoutStream = new AtomicInteger();
  private final Map<Key, Client> open = new ConcurrentHashMap<>();
  private volatile boolean stopping;

  /**
   * The key includes the user, so that no user can act for another user's client.
   */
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

  /**
   * Registers a client that has opened a stream, replacing its previous one. Blocks.
   */
  void opened(Client client) {
    node.traffic().add(TrafficMetric.CLIENTS, 1);
    Client before = open.put(Key.of(client.origin()), client);
    if (!client.isOpen()) {
      // The client had already been closed.
      open.remove(Key.of(client.origin()), client);
    }
    if (before != null) {
      closed(before, Status.ABORTED.withDescription("the client opened another stream"));
    }
    if (stopping) {
      closed(client, STOPPING);
    }
  }

  /**
   * Removes a client and ends its stream. Blocks.
   */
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
   * Handles the end of a client's stream. The client leaves its groups until its next heartbeat, and keeps its leases as long as heartbeats arrive. Blocks.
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

  /**
   * Removes the clients without a stream whose heartbeats have timed out. Blocks.
   */
  void forgetSilent() {
    long now = node.context().time().nanos();
    open.values().stream()
        .filter(client -> !client.hasStream())
        .filter(client -> now - client.lastWordNanos() > SILENCE.toNanos())
        .forEach(client -> closed(client, Status.CANCELLED));
  }

  /**
   * Returns the time since the client was last seen; empty if the client is gone.
   */
  OptionalLong silentNanos(Key key) {
    Client client = open.get(key);
    if (client == null) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        client.hasStream() ? 0 : node.context().time().nanos() - client.lastWordNanos());
  }

  /**
   * Ends every stream, including those that are opened later. Blocks.
   */
  void closeAll() {
    stopping = true;
    open.values().forEach(client -> closed(client, STOPPING));
  }

  /**
   * Registers the client's groups and subscriptions with the broker. Blocks.
   */
  void register(Client client) {
    if (client.origin().services().isNameServer()) {
      // Some clients also keep a stream to the name server, in addition to those to the brokers.
      return;
    }
    client
        .heartbeat()
        .ifPresent(beat -> {
          boolean _ = client.origin().services().groups().heartbeat(client, beat);
        });
  }

  /**
   * Registers the client as a producer of the topic, so that it can receive the check-back for its next message.
   */
  CompletionStage<Void> producing(GrpcCaller caller, String topic) {
    int most = node.settings().limits().subscriptions();
    Optional<Client> client = find(caller).filter(it -> it.produces(topic, most));
    return client.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> register(client.get()), node.blocking());
  }

  /**
   * Handles a heartbeat. Blocks.
   */
  HeartbeatResponse heartbeat(HeartbeatRequest call, GrpcCaller from) {
    Client client =
        find(from)
            .filter(it -> it.heartbeat().isPresent())
            .orElseThrow(() ->
                new CallException(
                    Code.UNRECOGNIZED_CLIENT_TYPE,
                    "client "
                        + from.clientId()
                        + " has not sent its settings: it must send them first, through" + " Telemetry"));
    client.heardOf(node.context().time().nanos());
    register(client);
    client.begun();
    return HeartbeatResponse.newBuilder().setStatus(Refusals.OK).build();
  }

  /**
   * Handles a client's termination notice. Blocks.
   */
  void left(GrpcCaller from) {
    find(from).ifPresent(client -> closed(client, Status.OK));
  }
}
