package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.messages.PushSubscription;
import io.escrowmq.spi.protocol.messages.PushedMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The routes that push messages to consumers, within each consumer's credits. Thread-safe.
 */
final class Pushing {

  static final int MOST_CREDITS = 1_000;
  private static final int USUAL_CREDITS = 10;
  private static final Set<String> PARAMETERS =
      Set.of("topic", "credits", "leaseMs", "filter", "filterType", "ordered");

  private final HttpNode node;
  private final Credits credits;
  private final Receipts receipts;
  private final Words words;
  private final Set<Stream> streams = ConcurrentHashMap.newKeySet();

  Pushing(HttpNode node) {
    this.node = node;
    this.credits = new Credits(node.context().time());
    this.receipts = new Receipts(credits);
    this.words = new Words(receipts);
  }

  /**
   * Returns the routes that settle messages, which also return credits to push consumers.
   */
  Receipts receipts() {
    return receipts;
  }

  /**
   * Pushes messages as server-sent events.
   */
  CompletionStage<Answer> events(Request request, ByteBuffer body) {
    return source(request).thenApply(Answer::events);
  }

  /**
   * Pushes messages as WebSocket frames, and accepts acknowledgements on the same connection.
   */
  CompletionStage<Answer> socket(Request request, ByteBuffer body) {
    return source(request).thenApply(Answer::socket);
  }

  private CompletionStage<Outlet.Source> source(Request request) {
    Query query = request.query();
    query.refuseOthers(PARAMETERS, "");
    String topic = query.one("topic").orElseThrow(() -> HttpProblemException.missing("topic"));
    int room = (int) query.number("credits", USUAL_CREDITS, 1, MOST_CREDITS);
    PushSubscription.Wish wish =
        new PushSubscription.Wish(
            request.name("group"),
            topic,
            Receiving.filter(topic, query.one("filter"), query.one("filterType")),
            query.flag("ordered"),
            false,
            Duration.ofMillis(
                query.number("leaseMs", Receiving.USUAL_LEASE_MS, 1, Receiving.MOST_LEASE_MS)));
    // The status cannot change once the stream has started, so the subscription is validated first.
    return request
        .caller()
        .services()
        .consuming()
        .popping()
        .hasMessages(question(request.caller(), wish))
        .thenApply(_ -> outlet -> begin(new Stream(request, outlet, wish), room));
  }

  private Outlet.Push begin(Stream stream, int room) {
    streams.add(stream);
    stream.credit(room);
    if (node.traffic().requests().isClosed()) {
      stream.outlet.end();
    }
    return stream;
  }

  private static PopRequest question(HttpCaller caller, PushSubscription.Wish wish) {
    return new PopRequest(
        caller,
        wish.consumerGroup(),
        wish.topic(),
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        1,
        wish.lease().toMillis(),
        0,
        wish.fromEnd(),
        wish.filter(),
        wish.ordered(),
        "");
  }

  /**
   * Returns the credits of expired leases. Call periodically.
   */
  void look() {
    credits.look();
  }

  /**
   * Ends all streams.
   */
  void end() {
    streams.forEach(stream -> stream.outlet.end());
  }

  /**
   * The stream of one consumer.
   */
  private final class Stream implements PushSubscription.Listener, Credits.Consumer, Outlet.Push {

    private final Request request;
    private final Outlet outlet;
    private final PushSubscription.Wish wish;
    private final String broker;
    private final PushSubscription subscription;

    Stream(Request request, Outlet outlet, PushSubscription.Wish wish) {
      HttpCaller caller = request.caller();
      this.request = request;
      this.outlet = outlet;
      this.wish = wish;
      this.broker = caller.services().identity().name();
      this.subscription =
          new PushSubscription(
              caller.services().consuming().popping(), caller, wish, this, node.blocking());
    }

    @Override
    public void credit() {
      credit(1);
    }

    void credit(int more) {
      subscription.request(more);
    }

    @Override
    public void deliver(PushedMessage message) {
      credits.spend(this, wish.consumerGroup(), message.delivery(), wish.lease());
      outlet.message(Delivered.of(message, broker));
    }

    @Override
    public void failed(BrokerException reason) {
      outlet.fail(Problems.of(reason));
    }

    @Override
    public void hear(byte[] json) {
      outlet.answer(words.hear(request, this::credit, json));
    }

    @Override
    public void close() {
      streams.remove(this);
      credits.forget(this);
      subscription.close();
    }
  }
}
