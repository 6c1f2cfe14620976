package io.escrowmq.protocol.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.HeartbeatRequest;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/**
 * The leases of a push consumer are renewed while the consumer is alive, and end when it is gone.
 */
final class LeaseRenewerTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final PopLease LEASE = new PopLease(1, 30_000, 7);

  private final ManualTimeSource time = new ManualTimeSource();

  /** Each call that set a lease, as {@code offsets for milliseconds}. */
  private final List<String> holds = new ArrayList<>();

  private final GrpcListenerContext node =
      new GrpcListenerContext(
          GrpcSettings.parse(new ProtocolSettings("127.0.0.1", "127.0.0.1", Map.of())),
          new ProtocolContext(
              (BrokerServices) proxyOf(BrokerServices.class),
              (Routes) proxyOf(Routes.class),
              time,
              _ -> {}),
          new TrafficMetrics(),
          new PeerFaultLog(_ -> {}, _ -> {}),
          new FrameMemory().viewWithLimit(1),
          new FrameMemory().viewWithLimit(1),
          new Semaphore(1),
          new GrpcConnections(),
          Runnable::run);
  private final GrpcClientRegistry grpcClientRegistry = new GrpcClientRegistry(node);
  private final LeaseRenewer held = new LeaseRenewer(node, grpcClientRegistry);
  private final GrpcCaller consumer =
      new GrpcCaller(
          "c",
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
          "a test",
          Optional.empty(),
          node.context().services(),
          node.context().routes(),
          new Metadata(),
          new CallMemoryTracker(node));

  /** Returns a fake of the broker's services that implements only the leases. */
  private Object proxyOf(Class<?> type) {
    return Proxy.newProxyInstance(
        type.getClassLoader(),
        new Class<?>[] {type},
        (_, method, _) ->
            switch (method.getName()) {
              case "leases" -> new Leases();
              case "equals" -> true;
              case "heartbeat", "isNameServer" -> false;
              default ->
                  method.getReturnType().isInterface() ? proxyOf(method.getReturnType()) : null;
            });
  }

  private final class Leases implements PopLeases {
    @Override
    public CompletionStage<List<Delivery.Outcome>> hold(
        String consumerGroup, List<Delivery> deliveries, long invisibleMs) {
      holds.add(deliveries.stream().map(Delivery::offset).toList() + " for " + invisibleMs);
      return CompletableFuture.completedFuture(
          deliveries.stream().map(_ -> Delivery.Outcome.DONE).toList());
    }

    @Override
    public CompletionStage<Delivery.Outcome> giveUp(String consumerGroup, Delivery delivery) {
      throw new AssertionError("nobody gives up here");
    }
  }

  /** The telemetry stream of a client that sends no commands. */
  private static final class SilentStream extends ServerCall<TelemetryCommand, TelemetryCommand> {
    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(TelemetryCommand command) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<TelemetryCommand, TelemetryCommand> getMethodDescriptor() {
      return MessagingServiceGrpc.getTelemetryMethod();
    }
  }

  private GrpcClientSession connected() {
    GrpcClientSession grpcClientSession =
        new GrpcClientSession(consumer, new SilentStream(), node.traffic());
    grpcClientRegistry.opened(grpcClientSession);
    return grpcClientSession;
  }

  private void handOver(long... offsets) {
    List<Message> messages = new ArrayList<>();
    for (long offset : offsets) {
      messages.add(new MessageBuilder().queue(QUEUE).build().stamped(offset, offset, 1));
    }
    held.onDelivered(
        consumer, "g", new PopAnswer(PopAnswer.Status.FOUND, messages, LEASE, 0, List.of()));
  }

  private void look(Duration later) {
    time.advance(later);
    held.renew();
  }

  @Test
  void aConsumerThatLivesKeepsWhatItHasNotFinished() {
    connected();
    handOver(1, 2, 3);
    held.released("g", new Delivery(QUEUE, 2, LEASE.popTimeMs(), LEASE.generation()));
    look(Duration.ofSeconds(10));
    assertThat(holds).as("not nearly over").isEmpty();
    look(Duration.ofSeconds(10));
    look(Duration.ofSeconds(10));
    look(Duration.ofSeconds(10));
    assertThat(holds).containsExactly("[1, 3] for 30000", "[1, 3] for 30000");
  }

  @Test
  void whatALostConsumerHadIsItsOwnWhileItsHeartbeatsCome() {
    GrpcClientSession grpcClientSession = connected();
    Set<String> _ = grpcClientSession.applySettings(Set.of(), List.of(), 1);
    handOver(1);
    look(Duration.ofSeconds(9));
    grpcClientRegistry.onStreamLost(grpcClientSession, Status.CANCELLED);
    for (int i = 0; i < 30; i++) {
      look(Duration.ofSeconds(5));
      look(Duration.ofSeconds(5));
      var _ = grpcClientRegistry.heartbeat(HeartbeatRequest.getDefaultInstance(), consumer);
    }
    assertThat(holds).hasSizeBetween(10, 30).allMatch(hold -> hold.startsWith("[1] for 2"));
    assertThat(node.traffic().statistics(TrafficMetric.MESSAGES_HELD))
        .containsEntry("messages-held", 1L);

    holds.clear();
    for (int i = 0; i < 7; i++) {
      look(Duration.ofSeconds(5));
    }
    assertThat(holds).as("none goes on for longer than 30 s after the last").hasSizeLessThan(2);
    assertThat(node.traffic().statistics(TrafficMetric.MESSAGES_HELD))
        .containsEntry("messages-held", 0L);
    look(GrpcClientRegistry.HEARTBEAT_TIMEOUT);
    assertThat(grpcClientRegistry.find(consumer)).isEmpty();
  }

  @Test
  void aMessageThatIsNeverFinishedIsNotHeldForEver() {
    connected();
    handOver(1);
    for (int i = 0; i < 4 * 60 * 3 + 1; i++) {
      look(Duration.ofSeconds(16));
    }
    int before = holds.size();
    look(Duration.ofSeconds(16));
    assertThat(holds).hasSize(before);
    assertThat(node.traffic().statistics(TrafficMetric.MESSAGES_HELD))
        .containsEntry("messages-held", 0L);
  }
}
