package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.FilterExpression;
import io.escrowmq.protocol.grpc.v2.FilterType;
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
 * Handles the telemetry streams, on which a client sends its settings any number of times and receives the server's response. The next command is read only after the previous one is answered, so a stream needs no queue and no thread.
 */
final class TelemetryCalls
    implements ServerCallHandler<Request<TelemetryCommand>, TelemetryCommand> {

  /**
   * The retries for a group that the broker does not know, the same as for a group that it creates.
   */
  private static final int DEFAULT_RETRIES = 16;

  private final GrpcNode node;
  private final Admission admission;
  private final Clients clients;

  TelemetryCalls(GrpcNode node, Admission admission, Clients clients) {
    this.node = node;
    this.admission = admission;
    this.clients = clients;
  }

  @Override
  public ServerCall.Listener<Request<TelemetryCommand>> startCall(
      ServerCall<Request<TelemetryCommand>, TelemetryCommand> call, Metadata headers) {
    node.traffic().count(TrafficMetric.CALLS_TOTAL);
    GrpcCaller caller;
    try {
      caller = admission.caller(call, headers);
    } catch (CallException e) {
      call.close(status(e), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    call.sendHeaders(new Metadata());
    Client client = new Client(caller, call, node.traffic());
    caller.memory().ifRefused(reason -> end(client, status(reason)));
    node.blocking()
        .execute(() -> {
          clients.opened(client);
          call.request(1);
        });
    return new Listener(client, call);
  }

  /**
   * Closes the client asynchronously, so that event loops can call this method.
   */
  private void end(Client client, Status status) {
    node.blocking().execute(() -> clients.closed(client, status));
  }

  private final class Listener extends ServerCall.Listener<Request<TelemetryCommand>> {
    private final Client client;
    private final ServerCall<?, TelemetryCommand> call;
    private CompletableFuture<Void> working = CompletableFuture.completedFuture(null);

    Listener(Client client, ServerCall<?, TelemetryCommand> call) {
      this.client = client;
      this.call = call;
    }

    @Override
    public void onMessage(Request<TelemetryCommand> request) {
      working = CompletableFuture.runAsync(() -> answer(request), node.blocking());
    }

    private void answer(Request<TelemetryCommand> request) {
      try {
        CallMemory memory = client.origin().memory();
        TelemetryCommand command = request.read(memory);
        // Any other command is a reply to a request that this server never sends.
        if (command.hasSettings()) {
          Settings answer = settings(client, command.getSettings());
          TelemetryCalls.answer(client, TelemetryCommand.newBuilder().setSettings(answer).build());
        }
        memory.keep(client.describedBytes());
        call.request(1);
      } catch (Throwable e) {
        // Top-level handler: without a response, the client would keep waiting.
        clients.closed(client, status(e));
      }
    }

    @Override
    public void onReady() {
      client.origin().memory().unsent(0);
    }

    @Override
    public void onHalfClose() {
      // The client first receives the response to its last command.
      var _ = working.thenRunAsync(() -> clients.lost(client, Status.OK), node.blocking());
    }

    @Override
    public void onCancel() {
      node.blocking().execute(() -> clients.lost(client, Status.CANCELLED));
    }
  }

  /**
   * The Node.js client (1.0.8) misses settings that arrive while it is still fetching its topic routes, and then waits for further settings before it starts.
   */
  private static void answer(Client client, TelemetryCommand settings) {
    if (settings.getSettings().getUserAgent().getLanguage() == Language.NODE_JS) {
      client.tellTwice(settings);
    } else {
      boolean _ = client.tell(settings);
    }
  }

  /**
   * A stream can end only with gRPC's own status.
   */
  private Status status(Throwable failure) {
    io.escrowmq.protocol.grpc.v2.Status told = Refusals.of("Telemetry", failure);
    node.traffic().count(TrafficMetric.CALLS_REFUSED_TOTAL);
    Status status =
        switch (told.getCode()) {
          case UNAUTHORIZED -> Status.UNAUTHENTICATED;
          case FORBIDDEN -> Status.PERMISSION_DENIED;
          case INTERNAL_SERVER_ERROR -> Status.INTERNAL;
          case TOO_MANY_REQUESTS, PAYLOAD_TOO_LARGE -> Status.RESOURCE_EXHAUSTED;
          default -> Status.INVALID_ARGUMENT;
        };
    return status.withDescription(told.getCode() + ": " + told.getMessage());
  }

  private Settings settings(Client client, Settings asked) {
    if (asked.hasRequestTimeout()) {
      client.waitsForAnswers(Math.max(0, Times.ms(asked.getRequestTimeout())));
    }
    return switch (asked.getPubSubCase()) {
      case PUBLISHING -> {
        Set<String> topics = new HashSet<>();
        asked.getPublishing().getTopicsList().forEach(topic -> topics.add(Names.topic(topic)));
        describe(client, topics, List.of());
        yield SettingsAnswer.ofProducer(asked);
      }
      case SUBSCRIPTION -> {
        String group = Names.group(asked.getSubscription().getGroup());
        describe(client, Set.of(), List.of(consumer(group, asked)));
        GroupConfig config =
            client
                .origin()
                .services()
                .operations()
                .groups()
                .find(group)
                .orElseGet(() -> GroupConfig.of(group, DEFAULT_RETRIES));
        yield SettingsAnswer.ofConsumer(asked, config);
      }
      case PUBSUB_NOT_SET ->
          throw new CallException(
              io.escrowmq.protocol.grpc.v2.Code.UNRECOGNIZED_CLIENT_TYPE,
              "the settings are neither a producer's nor a consumer's");
    };
  }

  private void describe(Client client, Set<String> topics, List<Heartbeat.Consumer> consumers) {
    Set<String> left = client.describe(topics, consumers, node.settings().limits().subscriptions());
    GrpcCaller from = client.origin();
    // Else the broker would keep whatever group a client ever named.
    if (from.services().isNameServer()) {
      return;
    }
    left.forEach(group -> from.services().groups().unregister(client, from.clientId(), "", group));
    clients.register(client);
  }

  private Heartbeat.Consumer consumer(String group, Settings asked) {
    Set<Subscription> subscriptions = new HashSet<>();
    for (SubscriptionEntry entry : asked.getSubscription().getSubscriptionsList()) {
      subscriptions.add(
          subscription(
              Names.topic(entry.getTopic()), entry.getExpression(), node.context().time().nowMs()));
    }
    boolean pushed =
        asked.getClientType() == ClientType.PUSH_CONSUMER
            || asked.getClientType() == ClientType.LITE_PUSH_CONSUMER;
    return new Heartbeat.Consumer(
        group,
        pushed ? Heartbeat.ConsumeType.PASSIVELY : Heartbeat.ConsumeType.ACTIVELY,
        Heartbeat.MessageModel.CLUSTERING,
        Heartbeat.ConsumeFrom.LAST_OFFSET,
        subscriptions);
  }

  static Subscription subscription(String topic, FilterExpression filter, long version) {
    String expression = filter.getExpression();
    return new Subscription(
        topic,
        filter.getType() == FilterType.SQL ? Subscription.SQL92 : Subscription.TAG,
        expression.isBlank() ? Subscription.ALL : expression,
        version);
  }
}
