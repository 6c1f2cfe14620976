package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.RecoverOrphanedTransactionCommand;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ClientConnection;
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
 * A client with its stream for settings and questions. The broker knows it as {@link
 * ClientConnection} for as long as the stream is open, and after that while its heartbeats come:
 * not every client opens another stream soon. Thread-safe.
 */
final class Client implements ClientConnection {

  /** As the remoting protocol allows for the heartbeats of a connection. */
  private static final long MOST_CHARACTERS = 1 << 20;

  private final GrpcCaller caller;
  private final ServerCall<?, TelemetryCommand> stream;
  private final TrafficMetrics traffic;
  private Set<String> producesFor = Set.of();
  private List<Heartbeat.Consumer> consumes = List.of();
  private boolean described;
  private @Nullable TelemetryCommand toRepeat;
  private volatile boolean open = true;
  private volatile long requestTimeoutMs = Long.MAX_VALUE;
  private volatile boolean gone;
  private volatile long lastWordNanos;

  Client(GrpcCaller caller, ServerCall<?, TelemetryCommand> stream, TrafficMetrics traffic) {
    this.caller = caller;
    this.stream = stream;
    this.traffic = traffic;
  }

  GrpcCaller origin() {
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

  /** It may be without a stream, and is asked nothing then. */
  @Override
  public boolean isOpen() {
    return !gone;
  }

  /** Nobody will hear of it any more; false if that was so before. */
  synchronized boolean leave() {
    boolean was = gone;
    gone = true;
    return !was;
  }

  /** How long it waits for an answer that is there at once, as it said. */
  long requestTimeoutMs() {
    return requestTimeoutMs;
  }

  void waitsForAnswers(long timeoutMs) {
    requestTimeoutMs = timeoutMs;
  }

  boolean hasStream() {
    return open;
  }

  /** When it was last heard of, for a client that has lost its stream. */
  long lastWordNanos() {
    return lastWordNanos;
  }

  /** The client gives a sign of life. */
  void heardOf(long nowNanos) {
    lastWordNanos = nowNanos;
  }

  @Override
  public Optional<Caller> caller() {
    return caller.user();
  }

  /**
   * What the client says about itself, in place of what it said before. Topics that it sends to add
   * up: they are in its settings later, if at all, and it may be asked about any of them.
   *
   * @param most topics of all kinds together
   * @return groups that it consumed in before and does not any more
   * @throws CallException if there is too much of it; then nothing changed
   */
  synchronized Set<String> describe(
      Set<String> topics, List<Heartbeat.Consumer> consumers, int most) {
    Set<String> produced = new HashSet<>(producesFor);
    produced.addAll(topics);
    require(produced, consumers, most);
    Set<String> left = groups(consumes);
    left.removeAll(groups(consumers));
    producesFor = produced;
    consumes = consumers;
    described = true;
    return left;
  }

  private static Set<String> groups(List<Heartbeat.Consumer> consumers) {
    return consumers.stream().map(Heartbeat.Consumer::group).collect(Collectors.toSet());
  }

  /**
   * The client sends to this topic; false if that was known.
   *
   * @throws CallException if there are too many
   */
  synchronized boolean produces(String topic, int most) {
    if (producesFor.contains(topic)) {
      return false;
    }
    Set<String> produced = new HashSet<>(producesFor);
    produced.add(topic);
    require(produced, consumes, most);
    producesFor = produced;
    return true;
  }

  private static void require(Set<String> topics, List<Heartbeat.Consumer> consumers, int most) {
    int number = topics.size() + consumers.stream().mapToInt(it -> it.subscriptions().size()).sum();
    if (number > most || characters(topics, consumers) > MOST_CHARACTERS) {
      throw new CallException(
          Code.BAD_REQUEST,
          ("the client has %s topics with those that it named before. Allowed are %s"
                  + " (%s.max-subscriptions-per-client), and %s characters of names and filters")
              .formatted(number, most, GrpcSettings.PREFIX, MOST_CHARACTERS));
    }
  }

  private static long characters(Set<String> topics, List<Heartbeat.Consumer> consumers) {
    return topics.stream().mapToLong(String::length).sum()
        + consumers.stream()
            .flatMap(it -> it.subscriptions().stream())
            .mapToLong(it -> it.topic().length() + it.expression().length())
            .sum();
  }

  /** What is in memory of what the client said about itself. */
  synchronized long describedBytes() {
    int repeated = toRepeat == null ? 0 : toRepeat.getSerializedSize();
    return characters(producesFor, consumes) + repeated;
  }

  /**
   * All that is known, for the broker; empty if the client did not describe itself yet. Without a
   * stream it cannot be asked about transactions.
   */
  synchronized Optional<Heartbeat> heartbeat() {
    return described
        ? Optional.of(new Heartbeat(caller.clientId(), open ? producesFor : Set.of(), consumes))
        : Optional.empty();
  }

  /** Clients of this protocol hear only of transactions: the server shares messages out itself. */
  @Override
  public boolean push(ServerPush push) {
    return switch (push) {
      case ServerPush.CheckTransaction check -> tell(question(check));
      case ServerPush.MembersChanged _, ServerPush.OffsetsReset _ -> hasStream();
      case ServerPush.Reply _ -> false;
    };
  }

  private TelemetryCommand question(ServerPush.CheckTransaction check) {
    return TelemetryCommand.newBuilder()
        .setRecoverOrphanedTransactionCommand(
            RecoverOrphanedTransactionCommand.newBuilder()
                .setMessage(DeliveredMessage.of(check.message(), caller.memory()))
                .setTransactionId(TransactionIds.of(check.handle())))
        .build();
  }

  /** Sends its settings to a client that may not be ready for them, and again when it is. */
  synchronized void tellTwice(TelemetryCommand settings) {
    boolean _ = tell(settings);
    toRepeat = settings;
  }

  /** The client has begun: it is ready for what it may have overlooked. */
  synchronized void begun() {
    if (toRepeat != null && tell(toRepeat)) {
      toRepeat = null;
    }
  }

  /** Sends a command, unless the client has not read the last ones. */
  synchronized boolean tell(TelemetryCommand command) {
    if (!open || !stream.isReady()) {
      return false;
    }
    traffic.count(TrafficMetric.PUSHES_TOTAL);
    // What goes out at once is no matter; of more the stream says when it was taken.
    caller.memory().unsent(command.getSerializedSize());
    stream.sendMessage(command);
    if (stream.isReady()) {
      caller.memory().unsent(0);
    }
    return true;
  }

  /** Ends the stream; false if it had ended. */
  synchronized boolean end(Status status) {
    boolean was = open;
    open = false;
    if (was && !stream.isCancelled()) {
      stream.close(status, new Metadata());
    }
    return was;
  }
}
