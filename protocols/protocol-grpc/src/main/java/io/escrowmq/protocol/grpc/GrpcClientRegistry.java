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

  /** The timeout for a client without a stream; the slowest clients send a heartbeat every 30 s. */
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

  /** The key includes the user, so that no user can act for another user's client. */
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

  /** Registers a client that has opened a stream, replacing its previous one. Blocks. */
  void opened(GrpcClientSession grpcClientSession) {
    node.traffic().add(TrafficMetric.CLIENTS, 1);
    GrpcClientSession before = open.put(Key.of(grpcClientSession.grpcCaller()), grpcClientSession);
    if (!grpcClientSession.isOpen()) {
      // The client had already been closed.
      open.remove(Key.of(grpcClientSession.grpcCaller()), grpcClientSession);
    }
    if (before != null) {
      closed(before, Status.ABORTED.withDescription("the client opened another stream"));
    }
    if (stopping) {
      closed(grpcClientSession, STOPPING);
    }
  }

  /** Removes a client and ends its stream. Blocks. */
  void closed(GrpcClientSession grpcClientSession, Status status) {
    boolean leaves = grpcClientSession.markGone();
    if (grpcClientSession.end(status)) {
      node.traffic().add(TrafficMetric.CLIENTS, -1);
    } else if (leaves) {
      withoutStream.decrementAndGet();
    }
    open.remove(Key.of(grpcClientSession.grpcCaller()), grpcClientSession);
    if (leaves) {
      leaveGroups(grpcClientSession);
    }
  }

  /**
   * Handles the end of a client's stream. The client leaves its groups until its next heartbeat,
   * and keeps its leases as long as heartbeats arrive. Blocks.
   */
  void onStreamLost(GrpcClientSession grpcClientSession, Status status) {
    grpcClientSession.markSeen(node.context().time().nanos());
    boolean room =
        grpcClientSession.heartbeat().isPresent()
            && grpcClientSession.settingsBytes() <= FrameMemory.SMALL_BYTES
            && withoutStream.get() < MAX_WITHOUT_STREAM;
    if (!room
        || stopping
        || find(grpcClientSession.grpcCaller()).filter(grpcClientSession::equals).isEmpty()) {
      closed(grpcClientSession, status);
    } else if (grpcClientSession.end(status)) {
      withoutStream.incrementAndGet();
      node.traffic().add(TrafficMetric.CLIENTS, -1);
      leaveGroups(grpcClientSession);
    }
  }

  private void leaveGroups(GrpcClientSession grpcClientSession) {
    BrokerServices services = node.context().services();
    if (!services.isNameServer()) {
      services.groups().connectionClosed(grpcClientSession);
    }
  }

  /** Removes the clients without a stream whose heartbeats have timed out. Blocks. */
  void expireIdle() {
    long now = node.context().time().nanos();
    open.values().stream()
        .filter(grpcClientSession -> !grpcClientSession.hasStream())
        .filter(grpcClientSession ->
            now - grpcClientSession.lastSeenNanos() > HEARTBEAT_TIMEOUT.toNanos())
        .forEach(grpcClientSession -> closed(grpcClientSession, Status.CANCELLED));
  }

  /** Returns the time since the client was last seen; empty if the client is gone. */
  OptionalLong idleNanos(Key key) {
    GrpcClientSession grpcClientSession = open.get(key);
    if (grpcClientSession == null) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        grpcClientSession.hasStream()
            ? 0
            : node.context().time().nanos() - grpcClientSession.lastSeenNanos());
  }

  /** Ends every stream, including those that are opened later. Blocks. */
  void closeAll() {
    stopping = true;
    open.values().forEach(grpcClientSession -> closed(grpcClientSession, STOPPING));
  }

  /** Registers the client's groups and subscriptions with the broker. Blocks. */
  void register(GrpcClientSession grpcClientSession) {
    if (grpcClientSession.grpcCaller().services().isNameServer()) {
      // A name server registers nothing. Some clients keep a stream to the name server in addition
      // to their streams to the brokers.
      return;
    }
    grpcClientSession
        .heartbeat()
        .ifPresent(beat -> {
          boolean _ =
              grpcClientSession.grpcCaller().services().groups().heartbeat(grpcClientSession, beat);
        });
  }

  /**
   * Registers the client as a producer of the topic, so that it can receive the check-back for its
   * next message.
   */
  CompletionStage<Void> producing(GrpcCaller caller, String topic) {
    int maxTopics = node.settings().limits().subscriptions();
    Optional<GrpcClientSession> grpcClientSession =
        find(caller).filter(it -> it.produces(topic, maxTopics));
    return grpcClientSession.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.runAsync(() -> register(grpcClientSession.get()), node.blocking());
  }

  /** Handles a heartbeat. Blocks. */
  HeartbeatResponse heartbeat(HeartbeatRequest call, GrpcCaller from) {
    GrpcClientSession grpcClientSession =
        find(from)
            .filter(it -> it.heartbeat().isPresent())
            .orElseThrow(() ->
                new CallException(
                    Code.UNRECOGNIZED_CLIENT_TYPE,
                    "client "
                        + from.clientId()
                        + " has not sent its settings: it must send them first, through"
                        + " Telemetry"));
    grpcClientSession.markSeen(node.context().time().nanos());
    register(grpcClientSession);
    grpcClientSession.onStarted();
    return HeartbeatResponse.newBuilder().setStatus(GrpcStatuses.OK).build();
  }

  /** Handles a client's termination notice. Blocks. */
  void onTermination(GrpcCaller from) {
    find(from).ifPresent(grpcClientSession -> closed(grpcClientSession, Status.OK));
  }
}
