package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.RecoverOrphanedTransactionCommand;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client with its telemetry stream for settings and check-backs. The broker sees it as a {@link
 * ClientConnection} while the stream is open, and afterwards as long as heartbeats arrive, because
 * not every client reopens its stream promptly. Thread-safe.
 */
final class GrpcClientSession implements ClientConnection {

  /**
   * The maximum total length of a client's topic names and filters, the same as for the heartbeats
   * of a remoting connection.
   */
  private static final long MAX_CHARACTERS = 1 << 20;

  private final GrpcCaller caller;
  private final ServerCall<?, TelemetryCommand> stream;
  private final TrafficMetrics traffic;
  private Set<String> producerTopics = Set.of();
  private List<Heartbeat.Consumer> consumes = List.of();
  private boolean hasSettings;
  private @Nullable TelemetryCommand settingsToResend;
  private volatile boolean open = true;
  private volatile long requestTimeoutMs = Long.MAX_VALUE;
  private volatile boolean gone;
  private volatile long lastSeenNanos;

  GrpcClientSession(
      GrpcCaller caller, ServerCall<?, TelemetryCommand> stream, TrafficMetrics traffic) {
    this.caller = caller;
    this.stream = stream;
    this.traffic = traffic;
  }

  GrpcCaller grpcCaller() {
    return caller;
  }

  @Override
  public String id() {
    return "grpc-" + caller.clientId();
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return caller.address();
  }

  @Override
  public String clientDescription() {
    return caller.description();
  }

  /**
   * Returns whether the client is still registered. A client can be open without a stream; it then
   * receives no check-backs.
   */
  @Override
  public boolean isOpen() {
    return !gone;
  }

  /** Marks the client as unregistered. Returns false if the client was already unregistered. */
  synchronized boolean markGone() {
    boolean was = gone;
    gone = true;
    return !was;
  }

  /** Returns the client's declared timeout for requests that do not long-poll. */
  long requestTimeoutMs() {
    return requestTimeoutMs;
  }

  void setRequestTimeout(long timeoutMs) {
    requestTimeoutMs = timeoutMs;
  }

  boolean hasStream() {
    return open;
  }

  /** Returns when the client was last seen, for a client that has lost its stream. */
  long lastSeenNanos() {
    return lastSeenNanos;
  }

  /** Records activity of the client. */
  void markSeen(long nowNanos) {
    lastSeenNanos = nowNanos;
  }

  @Override
  public Optional<Caller> caller() {
    return caller.user();
  }

  @Override
  public Optional<GrouplessProducer> grouplessProducer() {
    return Optional.of(caller.asProducer());
  }

  /**
   * Applies the client's settings. The subscriptions replace the earlier ones. The topics to which
   * the client sends are added to the earlier ones, because clients list such topics late or never,
   * and a check-back may concern any topic that the client has used.
   *
   * @param maxTopics the maximum number of topics of all kinds together
   * @return the consumer groups that the client has left
   * @throws CallException if a limit is exceeded; nothing is changed then
   */
  synchronized Set<String> applySettings(
      Set<String> topics, List<Heartbeat.Consumer> consumers, int maxTopics) {
    Set<String> produced = new HashSet<>(producerTopics);
    produced.addAll(topics);
    require(produced, consumers, maxTopics);
    Set<String> left = groups(consumes);
    left.removeAll(groups(consumers));
    producerTopics = produced;
    consumes = consumers;
    hasSettings = true;
    return left;
  }

  private static Set<String> groups(List<Heartbeat.Consumer> consumers) {
    return consumers.stream().map(Heartbeat.Consumer::group).collect(Collectors.toSet());
  }

  /**
   * Records that the client sends to this topic. Returns false if that was already known.
   *
   * @throws CallException if there are too many topics
   */
  synchronized boolean addProducerTopic(String topic, int maxTopics) {
    if (producerTopics.contains(topic)) {
      return false;
    }
    Set<String> produced = new HashSet<>(producerTopics);
    produced.add(topic);
    require(produced, consumes, maxTopics);
    producerTopics = produced;
    return true;
  }

  private static void require(
      Set<String> topics, List<Heartbeat.Consumer> consumers, int maxTopics) {
    int number = topics.size() + consumers.stream().mapToInt(it -> it.subscriptions().size()).sum();
    if (number > maxTopics || characters(topics, consumers) > MAX_CHARACTERS) {
      throw new CallException(
          Code.BAD_REQUEST,
          ("the client exceeds a limit: it has %s topics, including those that it declared"
                  + " earlier. The limits are %s topics (%s.max-subscriptions-per-client) and %s"
                  + " characters of names and filters")
              .formatted(number, maxTopics, GrpcSettings.PREFIX, MAX_CHARACTERS));
    }
  }

  private static long characters(Set<String> topics, List<Heartbeat.Consumer> consumers) {
    return topics.stream().mapToLong(String::length).sum()
        + consumers.stream()
            .flatMap(it -> it.subscriptions().stream())
            .mapToLong(it -> it.topic().length() + it.expression().length())
            .sum();
  }

  /** Returns the memory retained for the client's settings. */
  synchronized long settingsBytes() {
    int repeated = settingsToResend == null ? 0 : settingsToResend.getSerializedSize();
    return characters(producerTopics, consumes) + repeated;
  }

  /**
   * Returns the client's state as a heartbeat for the broker; empty if the client has not sent its
   * settings. A client without a stream lists no producer groups, because it cannot receive
   * check-backs.
   */
  synchronized Optional<Heartbeat> heartbeat() {
    return hasSettings
        ? Optional.of(new Heartbeat(caller.clientId(), open ? producerTopics : Set.of(), consumes))
        : Optional.empty();
  }

  /**
   * Sends only check-backs. Rebalance and offset reset notifications are unnecessary, because for
   * this protocol the server distributes the messages itself.
   */
  @Override
  public boolean push(ServerPush push) {
    return switch (push) {
      case ServerPush.CheckTransaction check -> send(checkBackCommand(check));
      case ServerPush.MembersChanged _, ServerPush.OffsetsReset _ -> hasStream();
      case ServerPush.Reply _ -> false;
    };
  }

  private TelemetryCommand checkBackCommand(ServerPush.CheckTransaction check) {
    return TelemetryCommand.newBuilder()
        .setRecoverOrphanedTransactionCommand(
            RecoverOrphanedTransactionCommand.newBuilder()
                .setMessage(GrpcMessageEncoder.of(check.message(), caller.memory()))
                .setTransactionId(TransactionIds.of(check.handle())))
        .build();
  }

  /**
   * Sends the settings, and remembers them so that {@link #onStarted} sends them again. For clients
   * that can miss settings while they start.
   */
  synchronized void sendAndRepeat(TelemetryCommand settings) {
    boolean _ = send(settings);
    settingsToResend = settings;
  }

  /**
   * Sends the remembered settings again, if there are any. Called at a heartbeat, which shows that
   * the client has started.
   */
  synchronized void onStarted() {
    if (settingsToResend != null && send(settingsToResend)) {
      settingsToResend = null;
    }
  }

  /**
   * Sends a command, and returns true. Returns false if the stream has ended, or is not writable
   * because the client has not read earlier commands.
   */
  synchronized boolean send(TelemetryCommand command) {
    if (!open || !stream.isReady()) {
      return false;
    }
    traffic.count(TrafficMetric.PUSHES_TOTAL);
    // The command counts as unsent until the stream is ready again: either right after this send,
    // or when the client has read the command.
    caller.memory().unsent(command.getSerializedSize());
    stream.sendMessage(command);
    if (stream.isReady()) {
      caller.memory().unsent(0);
    }
    return true;
  }

  /** Ends the stream. Returns false if it had already ended. */
  synchronized boolean end(Status status) {
    boolean was = open;
    open = false;
    if (was && !stream.isCancelled()) {
      stream.close(status, new Metadata());
    }
    return was;
  }
}
