package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.routing.PushPopAdapter;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.PopRequest.Batching;
import io.escrowmq.spi.protocol.messages.PushSubscription;
import io.escrowmq.spi.protocol.messages.PushedMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The routes that push messages to consumers, limited by each consumer's credits: the number of
 * unacknowledged messages that the consumer allows. Thread-safe.
 */
final class PushRoutes {

  static final int MAX_CREDITS = 1_000;
  private static final int DEFAULT_CREDITS = 10;
  private static final Set<String> PARAMETERS =
      Set.of("topic", "credits", "leaseMs", "filter", "filterType", "ordered");

  private final HttpListenerContext node;

  private final WebSocketCommands webSocketCommands;
  private final Set<PushStream> streams = ConcurrentHashMap.newKeySet();

  PushRoutes(HttpListenerContext node) {
    this.node = node;
    this.webSocketCommands = new WebSocketCommands(new ReceiptRoutes(node.router()));
  }

  /** Pushes messages as server-sent events. */
  CompletionStage<RouteResponse> events(RoutedRequest request, ByteBuffer body) {
    return source(request).thenApply(RouteResponse::events);
  }

  /** Pushes messages as WebSocket frames, and accepts acknowledgements on the same connection. */
  CompletionStage<RouteResponse> socket(RoutedRequest request, ByteBuffer body) {
    return source(request).thenApply(RouteResponse::socket);
  }

  private CompletionStage<StreamingResponse.Source> source(RoutedRequest request) {
    QueryParameters queryParameters = request.queryParameters();
    queryParameters.refuseOthers(PARAMETERS, "");
    String topic =
        queryParameters.one("topic").orElseThrow(() -> HttpProblemException.missing("topic"));
    int initialCredits = (int) queryParameters.number("credits", DEFAULT_CREDITS, 1, MAX_CREDITS);
    PushSubscription.Wish spec =
        new PushSubscription.Wish(
            request.pathVariable("group"),
            topic,
            ReceiveRoutes.filter(
                topic, queryParameters.one("filter"), queryParameters.one("filterType")),
            queryParameters.flag("ordered"),
            Duration.ofMillis(
                queryParameters.number(
                    "leaseMs", ReceiveRoutes.DEFAULT_LEASE_MS, 1, ReceiveRoutes.MAX_LEASE_MS)));
    // The HTTP status cannot change once the stream has started, so a request that leases nothing
    // validates the subscription first.
    return ShardResults.firstSuccess(
            node.router().brokers().size(),
            shard ->
                node.router()
                    .callWhenServed(
                        shard, ShardOperations.WATCH, request.caller(), callOf(request, spec)))
        .thenApply(_ ->
            streamingResponse ->
                begin(new PushStream(request, streamingResponse, spec), initialCredits));
  }

  private StreamingResponse.Subscriber begin(PushStream stream, int initialCredits) {
    streams.add(stream);
    stream.streamingResponse.whenSent(stream::resume);
    stream.credit(initialCredits);
    if (node.traffic().requests().isClosed()) {
      stream.streamingResponse.end();
    }
    return stream;
  }

  private static ReceiveCall callOf(RoutedRequest request, PushSubscription.Wish spec) {
    return new ReceiveCall(
        spec.consumerGroup(),
        spec.topic(),
        1,
        spec.lease().toMillis(),
        0,
        spec.filter(),
        request.queryParameters().one("ordered").map(_ -> spec.ordered()).orElse(null),
        "",
        Batching.PREFETCHED);
  }

  /** Ends all streams. */
  void end() {
    streams.forEach(stream -> stream.streamingResponse.end());
  }

  /** The stream of one consumer. */
  private final class PushStream
      implements PushSubscription.Listener, StreamingResponse.Subscriber {

    private final RoutedRequest request;
    private final StreamingResponse streamingResponse;
    private final PushSubscription.Wish spec;
    private final PushPopAdapter popping;
    private final PushSubscription subscription;

    PushStream(
        RoutedRequest request, StreamingResponse streamingResponse, PushSubscription.Wish spec) {
      HttpCaller caller = request.caller();
      this.request = request;
      this.streamingResponse = streamingResponse;
      this.spec = spec;
      this.popping = new PushPopAdapter(node.router(), caller, callOf(request, spec));
      this.subscription = new PushSubscription(popping, caller, spec, this, node.blocking());
    }

    void credit(int more) {
      subscription.request(more);
    }

    @Override
    public void deliver(PushedMessage message) {
      String broker = popping.broker();
      // The credit also returns if the shard moves, because its next server does not know this
      // consumer.
      var _ =
          node.router()
              .call(
                  node.router().brokers().indexOf(broker),
                  ShardOperations.AWAIT_CREDIT,
                  request.caller(),
                  new ShardOperations.PushedDelivery(spec.consumerGroup(), message.delivery()))
              .whenComplete((_, _) -> credit(1));
      streamingResponse.message(DeliveredMessageJson.of(message, broker));
    }

    @Override
    public int room() {
      long unsent = node.traffic().value(TrafficMetric.ANSWERS_UNSENT_BYTES);
      return streamingResponse.room(unsent > node.settings().limits().unsentBytes() / 2);
    }

    void resume() {
      subscription.resume();
    }

    @Override
    public void failed(BrokerException reason) {
      streamingResponse.fail(ProblemResponses.of(reason));
    }

    @Override
    public void onCommand(byte[] json) {
      streamingResponse.answer(webSocketCommands.execute(request, this::credit, json));
    }

    @Override
    public void close() {
      streams.remove(this);

      subscription.close();
    }
  }
}
