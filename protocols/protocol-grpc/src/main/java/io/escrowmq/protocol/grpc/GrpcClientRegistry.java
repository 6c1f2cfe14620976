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
 * Tracks, by client id, the clients that have a telemetry stream, or have lost it and still send
 * heartbeats. Thread-safe.
 */
final class GrpcClientRegistry {

  /**
   * The status with which streams end at shutdown. On this status, clients fail over to another
   * server.
   */
  private static final Status STOPPING = Status.UNAVAILABLE.withDescription("shutting down");

  /**
   * A client without a telemetry stream is removed after this long without a heartbeat. The slowest
   * clients send a heartbeat every 30 s.
   */
  static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(40);

  /**
   * The maximum number of clients without a stream, which bounds their memory. Further clients are
   * removed as soon as their stream ends.
   */
  private static final int MAX_WITHOUT_STREAM = 10_000;

  private final GrpcListenerContext node;
  private final AtomicInteger withoutStream = new AtomicInteger();
  private final Map<Key, GrpcClientSession> open = new ConcurrentHashMap<>();
  private volatile boolean stopping;

  /**
   * Identifies a client. The key includes the user, so that a user cannot act for the client of
   * another user by sending its client id.
   */
  record Key(String clientId, String user) {
    static Key of(GrpcCaller caller) {
      return new Key(caller.clientId(), caller.userName());
    }
  }

  GrpcClientRegistry(GrpcListenerContext node) {
    this.node = node;
  }

  GrpcListenerContext node() {
    return node;
  }

  Optional<GrpcClientSession> find(GrpcCaller caller) {
    return find(Key.of(caller));
  }

  Optional<GrpcClientSession> find(Key key) {
    return Optional.ofNullable(open.get(key));
  }

  /**
   * Registers a client that has opened a stream, and closes the client's previous stream, if any.
   * Blocks.
   */
  void opened(GrpcClientSession session) {
    node.traffic().add(TrafficMetric.CLIENTS, 1);
    GrpcClientSession before = open.put(Key.of(session.grpcCaller()), session);
    if (!session.isOpen()) {
      // The stream was closed before this registration, so the entry is removed again.
      open.remove(Key.of(session.grpcCaller()), session);
    }
    if (before != null) {
      closed(before, Status.ABORTED.withDescription("the client opened another stream"));
    }
    if (stopping) {
      closed(session, STOPPING);
    }
  }

  /** Removes a client and ends its stream. Blocks. */
  void closed(GrpcClientSession session, Status status) {
    boolean leaves = session.markGone();
    if (session.end(status)) {
      node.traffic().add(TrafficMetric.CLIENTS, -1);
    } else if (leaves) {
      withoutStream.decrementAndGet();
    }
    open.remove(Key.of(session.grpcCaller()), session);
    if (leaves) {
      leaveGroups(session);
    }
  }

  /**
   * Handles the end of a client's stream. The client is removed from its groups, and rejoins its
   * consumer groups with its next heartbeat. Its message leases are renewed as long as heartbeats
   * arrive. Blocks.
   */
  void onStreamLost(GrpcClientSession session, Status status) {
    session.markSeen(node.context().time().nanos());
    boolean room =
        session.heartbeat().isPresent()
            && session.settingsBytes() <= FrameMemory.SMALL_BYTES
            && withoutStream.get() < MAX_WITHOUT_STREAM;
    if (!room || stopping || find(session.grpcCaller()).filter(session::equals).isEmpty()) {
      closed(session, status);
    } else if (session.end(status)) {
      withoutStream.incrementAndGet();
      node.traffic().add(TrafficMetric.CLIENTS, -1);
      leaveGroups(session);
    }
  }

  private void leaveGroups(GrpcClientSession session) {
    BrokerServices services = node.context().services();
    if (!services.isNameServer()) {
      services.groups().connectionClosed(session);
    }
  }

  /** Removes the clients without a stream whose heartbeats have timed out. Blocks. */
  void expireIdle() {
    long now = node.context().time().nanos();
    open.values().stream()
        .filter(session -> !session.hasStream())
        .filter(session -> now - session.lastSeenNanos() > HEARTBEAT_TIMEOUT.toNanos())
        .forEach(session -> closed(session, Status.CANCELLED));
  }

  /**
   * Returns 0 for a client with a telemetry stream, and otherwise the time since its last heartbeat
   * or the loss of the stream. Empty if the client is not registered.
   */
  OptionalLong idleNanos(Key key) {
    GrpcClientSession session = open.get(key);
    if (session == null) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        session.hasStream() ? 0 : node.context().time().nanos() - session.lastSeenNanos());
  }

  /** Ends every stream, including those that are opened later. Blocks. */
  void closeAll() {
    stopping = true;
    open.values().forEach(session -> closed(session, STOPPING));
  }

  /** Registers the client's groups and subscriptions with the broker. Blocks. */
  void register(GrpcClientSession session) {
    if (session.grpcCaller().services().isNameServer()) {
      // A name server registers nothing. Some clients keep a stream to the name server in addition
      // to their streams to the brokers.
      return;
    }
    session
        .heartbeat()
        .ifPresent(beat -> {
          boolean _ = session.grpcCaller().services().groups().heartbeat(session, beat);
        });
  }

  /**
   * Registers the client as a producer of the topic, so that it can receive the check-back for its
   * next message.
   */
  CompletionStage<Void> producing(GrpcCaller caller, String topic) {
    int maxTopics = node.settings().limits().subscriptions();
    Optional<GrpcClientSession> session =
        find(caller).filter(it -> it.addProducerTopic(topic, maxTopics));
    return session.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> register(session.get()), node.blocking());
  }

  /** Handles a heartbeat. Blocks. */
  HeartbeatResponse heartbeat(HeartbeatRequest call, GrpcCaller from) {
    GrpcClientSession session =
        find(from)
            .filter(it -> it.heartbeat().isPresent())
            .orElseThrow(() ->
                new CallException(
                    Code.UNRECOGNIZED_CLIENT_TYPE,
                    "client "
                        + from.clientId()
                        + " has not sent its settings: it must send them first, through"
                        + " Telemetry"));
    session.markSeen(node.context().time().nanos());
    register(session);
    session.onStarted();
    return HeartbeatResponse.newBuilder().setStatus(GrpcStatuses.OK).build();
  }

  /** Handles a client's termination notice. Blocks. */
  void onTermination(GrpcCaller from) {
    find(from).ifPresent(session -> closed(session, Status.OK));
  }
}
