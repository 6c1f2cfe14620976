package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.FilterExpression;
import io.escrowmq.protocol.grpc.v2.Language;
import io.escrowmq.protocol.grpc.v2.Settings;
import io.escrowmq.protocol.grpc.v2.SubscriptionEntry;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Handles the telemetry streams, on which a client sends its settings any number of times and
 * receives the server's response. The next command is read only after the previous one is answered,
 * so a stream needs no queue and no thread.
 */
final class TelemetryCalls
    implements ServerCallHandler<RawGrpcRequest<TelemetryCommand>, TelemetryCommand> {

  /**
   * The maximum number of retries that is reported for a group that does not exist yet. The broker
   * creates groups with the same default.
   */
  private static final int DEFAULT_RETRIES = 16;

  private final GrpcListenerContext node;
  private final GrpcAuthenticator grpcAuthenticator;
  private final GrpcClientRegistry grpcClientRegistry;

  TelemetryCalls(
      GrpcListenerContext node,
      GrpcAuthenticator grpcAuthenticator,
      GrpcClientRegistry grpcClientRegistry) {
    this.node = node;
    this.grpcAuthenticator = grpcAuthenticator;
    this.grpcClientRegistry = grpcClientRegistry;
  }

  @Override
  public ServerCall.Listener<RawGrpcRequest<TelemetryCommand>> startCall(
      ServerCall<RawGrpcRequest<TelemetryCommand>, TelemetryCommand> call, Metadata headers) {
    node.traffic().count(TrafficMetric.CALLS_TOTAL);
    GrpcCaller caller;
    try {
      caller = grpcAuthenticator.caller(call, headers);
    } catch (CallException e) {
      call.close(status(e), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    call.sendHeaders(new Metadata());
    GrpcClientSession session = new GrpcClientSession(caller, call, node.traffic());
    caller.memory().ifRefused(reason -> end(session, status(reason)));
    node.blocking()
        .execute(() -> {
          grpcClientRegistry.opened(session);
          call.request(1);
        });
    return new Listener(session, call);
  }

  /** Closes the client asynchronously, so that event loops can call this method. */
  private void end(GrpcClientSession session, Status status) {
    node.blocking().execute(() -> grpcClientRegistry.closed(session, status));
  }

  private final class Listener extends ServerCall.Listener<RawGrpcRequest<TelemetryCommand>> {
    private final GrpcClientSession session;
    private final ServerCall<?, TelemetryCommand> call;
    private CompletableFuture<Void> working = CompletableFuture.completedFuture(null);

    Listener(GrpcClientSession session, ServerCall<?, TelemetryCommand> call) {
      this.session = session;
      this.call = call;
    }

    @Override
    public void onMessage(RawGrpcRequest<TelemetryCommand> request) {
      working = CompletableFuture.runAsync(() -> respond(request), node.blocking());
    }

    private void respond(RawGrpcRequest<TelemetryCommand> request) {
      try {
        CallMemoryTracker memory = session.grpcCaller().memory();
        TelemetryCommand command = request.read(memory);
        // Only settings are handled. All other commands answer requests that this server never
        // sends.
        if (command.hasSettings()) {
          Settings answer = settings(session, command.getSettings());
          TelemetryCalls.respond(
              session, TelemetryCommand.newBuilder().setSettings(answer).build());
        }
        memory.keep(session.settingsBytes());
        call.request(1);
      } catch (Throwable e) {
        // Top-level handler: without a response, the client would keep waiting.
        grpcClientRegistry.closed(session, status(e));
      }
    }

    @Override
    public void onReady() {
      session.grpcCaller().memory().unsent(0);
    }

    @Override
    public void onHalfClose() {
      // The stream ends only after the client has been sent the response to its last command.
      var _ =
          working.thenRunAsync(
              () -> grpcClientRegistry.onStreamLost(session, Status.OK), node.blocking());
    }

    @Override
    public void onCancel() {
      node.blocking().execute(() -> grpcClientRegistry.onStreamLost(session, Status.CANCELLED));
    }
  }

  /**
   * Sends the settings, and for the Node.js client repeats them later. That client (1.0.8) misses
   * settings that arrive while it is still fetching its topic routes, and then waits for further
   * settings before it starts.
   */
  private static void respond(GrpcClientSession session, TelemetryCommand settings) {
    if (settings.getSettings().getUserAgent().getLanguage() == Language.NODE_JS) {
      session.sendAndRepeat(settings);
    } else {
      boolean _ = session.send(settings);
    }
  }

  /**
   * Converts a failure to gRPC's own status, the only kind of status with which a stream can end.
   */
  private Status status(Throwable failure) {
    io.escrowmq.protocol.grpc.v2.Status protocolStatus = GrpcStatuses.of("Telemetry", failure);
    node.traffic().count(TrafficMetric.CALLS_REFUSED_TOTAL);
    Status status =
        switch (protocolStatus.getCode()) {
          case UNAUTHORIZED -> Status.UNAUTHENTICATED;
          case FORBIDDEN -> Status.PERMISSION_DENIED;
          case INTERNAL_SERVER_ERROR -> Status.INTERNAL;
          case TOO_MANY_REQUESTS, PAYLOAD_TOO_LARGE -> Status.RESOURCE_EXHAUSTED;
          default -> Status.INVALID_ARGUMENT;
        };
    return status.withDescription(protocolStatus.getCode() + ": " + protocolStatus.getMessage());
  }

  private Settings settings(GrpcClientSession session, Settings requested) {
    if (requested.hasRequestTimeout()) {
      session.setRequestTimeout(Math.max(0, ProtobufTimes.ms(requested.getRequestTimeout())));
    }
    return switch (requested.getPubSubCase()) {
      case PUBLISHING -> {
        Set<String> topics = new HashSet<>();
        requested
            .getPublishing()
            .getTopicsList()
            .forEach(topic -> topics.add(ResourceNames.topic(topic)));
        applySettings(session, topics, List.of());
        yield ClientSettingsFactory.ofProducer(requested);
      }
      case SUBSCRIPTION -> {
        String group = ResourceNames.group(requested.getSubscription().getGroup());
        applySettings(session, Set.of(), List.of(consumer(group, requested)));
        GroupConfig config =
            session
                .grpcCaller()
                .services()
                .operations()
                .groups()
                .find(group)
                .orElseGet(() -> GroupConfig.of(group, DEFAULT_RETRIES));
        yield ClientSettingsFactory.ofConsumer(requested, config);
      }
      case PUBSUB_NOT_SET ->
          throw new CallException(
              Code.UNRECOGNIZED_CLIENT_TYPE,
              "the settings are neither a producer's nor a consumer's");
    };
  }

  private void applySettings(
      GrpcClientSession session, Set<String> topics, List<Heartbeat.Consumer> consumers) {
    Set<String> left =
        session.applySettings(topics, consumers, node.settings().limits().subscriptions());
    GrpcCaller from = session.grpcCaller();
    // A name server tracks no groups. A broker removes the client from the groups that its new
    // settings no longer name.
    if (from.services().isNameServer()) {
      return;
    }
    left.forEach(group -> from.services().groups().unregister(session, from.clientId(), "", group));
    grpcClientRegistry.register(session);
  }

  private Heartbeat.Consumer consumer(String group, Settings requested) {
    Set<Subscription> subscriptions = new HashSet<>();
    for (SubscriptionEntry entry : requested.getSubscription().getSubscriptionsList()) {
      subscriptions.add(
          subscription(
              ResourceNames.topic(entry.getTopic()),
              entry.getExpression(),
              node.context().time().nowMs()));
    }
    boolean pushed =
        switch (requested.getClientType()) {
          case PUSH_CONSUMER -> true;
          case PRODUCER, SIMPLE_CONSUMER, PULL_CONSUMER, CLIENT_TYPE_UNSPECIFIED -> false;
          case LITE_PUSH_CONSUMER, LITE_SIMPLE_CONSUMER ->
              throw CallException.liteTopics(Code.NOT_IMPLEMENTED);
          case UNRECOGNIZED ->
              throw new CallException(
                  Code.UNRECOGNIZED_CLIENT_TYPE,
                  "this server does not know the client type " + requested.getClientTypeValue());
        };
    return new Heartbeat.Consumer(
        group,
        pushed ? Heartbeat.ConsumeType.PASSIVELY : Heartbeat.ConsumeType.ACTIVELY,
        Heartbeat.MessageModel.CLUSTERING,
        Heartbeat.ConsumeFrom.LAST_OFFSET,
        subscriptions,
        false,
        requested.getClientType() != ClientType.PULL_CONSUMER,
        false);
  }

  static Subscription subscription(String topic, FilterExpression filter, long version) {
    String expression = filter.getExpression();
    return new Subscription(
        topic,
        switch (filter.getType()) {
          case SQL -> Subscription.SQL92;
          case TAG, FILTER_TYPE_UNSPECIFIED -> Subscription.TAG;
          case UNRECOGNIZED ->
              throw new CallException(
                  Code.ILLEGAL_FILTER_EXPRESSION, "the filter has an unknown type; use TAG or SQL");
        },
        expression.isBlank() ? Subscription.ALL : expression,
        version);
  }
}
