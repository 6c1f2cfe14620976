package io.escrowmq.protocol.grpc;

import com.google.protobuf.Message;
import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.NotifyClientTerminationRequest;
import io.escrowmq.protocol.grpc.v2.NotifyClientTerminationResponse;
import io.escrowmq.protocol.grpc.v2.PullMessageRequest;
import io.escrowmq.protocol.grpc.v2.PullMessageResponse;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageRequest;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageResponse;
import io.escrowmq.protocol.grpc.v2.Status;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.protocol.net.UnsentAnswers;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Runs gRPC's server and registers the supported calls. Thread-safe.
 */
final class GrpcEngine {

  private static final Duration KEEP_ALIVE = Duration.ofMinutes(1);
  private static final Duration KEEP_ALIVE_ANSWER = Duration.ofSeconds(20);
  private static final Duration MOST_FREQUENT_PINGS = Duration.ofSeconds(5);
  private static final int MOST_HEADER_BYTES = 16 * 1024;

  /**
   * A client resets a call when it times out; a client that resets excessively is disconnected.
   */
  private static final int MOST_RESETS = 1_000;

  private static final int RESETS_WINDOW_SECONDS = 30;
  private static final int FLOW_WINDOW_BYTES = 1024 * 1024;

  private final GrpcNode node;
  private final Entrance entrance = new Entrance();
  private final Admission admission;
  private final Clients clients;
  private final HeldMessages held;
  private final StreamingCalls<ReceiveMessageRequest, ReceiveMessageResponse> receives;
  private final StreamingCalls<PullMessageRequest, PullMessageResponse> pulls;
  private final Server server;

  private GrpcEngine(GrpcNode node, EventLoopGroup loops) {
    this.node = node;
    this.admission = new Admission(node);
    this.clients = new Clients(node);
    this.held = new HeldMessages(node, clients);
    this.receives =
        new StreamingCalls<>(
            MessagingServiceGrpc.getReceiveMessageMethod(),
            admission,
            clients,
            new ReceiveCalls(held)::receive);
    this.pulls =
        new StreamingCalls<>(
            MessagingServiceGrpc.getPullMessageMethod(), admission, clients, PullCalls::pull);
    GrpcSettings.Limits limits = node.settings().limits();
    this.server =
        NettyServerBuilder.forAddress(Entrance.ADDRESS)
            .channelFactory(() -> entrance)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(loops)
            .directExecutor()
            // The call's memory account rejects oversized requests, with a proper error for the
            // client.
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .maxInboundMetadataSize(MOST_HEADER_BYTES)
            .maxConcurrentCallsPerConnection(limits.calls())
            .maxRstFramesPerWindow(MOST_RESETS, RESETS_WINDOW_SECONDS)
            .flowControlWindow(FLOW_WINDOW_BYTES)
            .keepAliveTime(KEEP_ALIVE.toSeconds(), TimeUnit.SECONDS)
            .keepAliveTimeout(KEEP_ALIVE_ANSWER.toSeconds(), TimeUnit.SECONDS)
            .permitKeepAliveTime(MOST_FREQUENT_PINGS.toSeconds(), TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxConnectionIdle(limits.idle().toMillis(), TimeUnit.MILLISECONDS)
            .decompressorRegistry(Request.ENCODINGS)
            .addStreamTracerFactory(CallMemory.factory(node))
            .addService(service())
            .build();
  }

  /**
   * Creates and starts the server; blocks.
   */
  static GrpcEngine start(GrpcNode node, TcpListener listener) {
    GrpcEngine engine = new GrpcEngine(node, listener.threads().loops());
    try {
      Server _ = engine.server.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    listener.limitUnsentBytes(
        node.connections(),
        Connections::unsentBytes,
        new UnsentAnswers.Bound(CallMemory.MOST_UNSENT_BYTES, "a quarter of the direct memory"));
    listener.threads().everyBlocking(HeldMessages.PERIOD, engine.held::renew);
    return engine;
  }

  /**
   * Serves an accepted connection that has no event loop yet.
   */
  void admit(Channel connection) {
    entrance.admit(connection);
  }

  private ServerServiceDefinition service() {
    SendCalls sending = new SendCalls(clients);
    ReceiptCalls receipts = new ReceiptCalls(held);
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(MessagingServiceGrpc.SERVICE_NAME);
    // These calls do not block.
    quick(service, MessagingServiceGrpc.getSendMessageMethod(), sending::send);
    quick(service, MessagingServiceGrpc.getRecallMessageMethod(), sending::recall);
    quick(service, MessagingServiceGrpc.getEndTransactionMethod(), sending::end);
    // These calls block.
    beside(service, MessagingServiceGrpc.getQueryRouteMethod(), RouteCalls::route);
    beside(service, MessagingServiceGrpc.getQueryAssignmentMethod(), RouteCalls::assignment);
    beside(service, MessagingServiceGrpc.getHeartbeatMethod(), clients::heartbeat);
    beside(service, MessagingServiceGrpc.getNotifyClientTerminationMethod(), this::leave);
    slow(service, MessagingServiceGrpc.getAckMessageMethod(), receipts::acknowledge);
    slow(service, MessagingServiceGrpc.getChangeInvisibleDurationMethod(), receipts::change);
    slow(
        service, MessagingServiceGrpc.getForwardMessageToDeadLetterQueueMethod(), receipts::giveUp);
    service.addMethod(Request.unread(MessagingServiceGrpc.getReceiveMessageMethod()), receives);
    service.addMethod(
        Request.unread(MessagingServiceGrpc.getTelemetryMethod()),
        new TelemetryCalls(node, admission, clients));
    beside(service, MessagingServiceGrpc.getUpdateOffsetMethod(), PullCalls::update);
    beside(service, MessagingServiceGrpc.getGetOffsetMethod(), PullCalls::committed);
    beside(service, MessagingServiceGrpc.getQueryOffsetMethod(), PullCalls::offset);
    absent(service, MessagingServiceGrpc.getSyncLiteSubscriptionMethod(), "lite topics");
    service.addMethod(Request.unread(MessagingServiceGrpc.getPullMessageMethod()), pulls);
    return service.build();
  }

  private NotifyClientTerminationResponse leave(
      NotifyClientTerminationRequest call, GrpcCaller from) {
    clients.left(from);
    held.giveBack(Clients.Key.of(from));
    return NotifyClientTerminationResponse.newBuilder().setStatus(Refusals.OK).build();
  }

  private <Q extends Message, A extends Message> void quick(
      ServerServiceDefinition.Builder service,
      MethodDescriptor<Q, A> method,
      UnaryCalls.Answering<Q, A> answering) {
    service.addMethod(Request.unread(method), new UnaryCalls<>(method, admission, node, answering));
  }

  /**
   * Registers a call that blocks before it returns its asynchronous response.
   */
  private <Q extends Message, A extends Message> void slow(
      ServerServiceDefinition.Builder service,
      MethodDescriptor<Q, A> method,
      UnaryCalls.Answering<Q, A> answering) {
    quick(
        service,
        method,
        (request, from) ->
            CompletableFuture.supplyAsync(() -> answering.answer(request, from), node.blocking())
                .thenCompose(answer -> answer));
  }

  /**
   * Handles a request, and blocks until it has the response.
   */
  @FunctionalInterface
  private interface Blocking<Q, A> {
    A answer(Q request, GrpcCaller from);
  }

  private <Q extends Message, A extends Message> void beside(
      ServerServiceDefinition.Builder service,
      MethodDescriptor<Q, A> method,
      Blocking<Q, A> answering) {
    quick(
        service,
        method,
        (request, from) ->
            CompletableFuture.supplyAsync(() -> answering.answer(request, from), node.blocking()));
  }

  /**
   * Registers a call for a feature that this server does not implement.
   */
  private <Q extends Message, A extends Message> void absent(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method, String what) {
    CompletionStage<A> refusal =
        CompletableFuture.failedFuture(
            new CallException(Code.NOT_IMPLEMENTED, "this server has no " + what));
    quick(service, method, (_, _) -> refusal);
  }

  /**
   * Rejects new calls and waits for the running ones. Returns false if some are still running.
   */
  boolean drain(Duration atMost) {
    Server _ = server.shutdown();
    Status nothing =
        Refusals.status(Code.MESSAGE_NOT_FOUND, "there is no new message; the server stops");
    receives.endWaiting(nothing);
    pulls.endWaiting(nothing);
    clients.closeAll();
    try {
      return server.awaitTermination(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Drains, and then cancels the remaining calls.
   */
  void close(Duration atMost) {
    boolean _ = drain(atMost);
    Server _ = server.shutdownNow();
  }
}
