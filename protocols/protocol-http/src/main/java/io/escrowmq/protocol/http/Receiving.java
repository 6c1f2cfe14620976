package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes with which consumers poll for messages. A waiting long poll holds no thread. Thread-safe.
 */
final class Receiving {

  private static final Logger LOG = LoggerFactory.getLogger(Receiving.class);

  private static final int OK = 200;
  private static final int USUAL_MESSAGES = 32;
  static final int MOST_MESSAGES = 256;
  static final long MOST_WAIT_S = 60;
  private static final long MOST_WAIT_MS = Duration.ofSeconds(MOST_WAIT_S).toMillis();
  static final long USUAL_LEASE_MS = Duration.ofMinutes(1).toMillis();
  static final long MOST_LEASE_MS = Duration.ofHours(12).toMillis();

  private static final Form JSON =
      new Form() {
        @Override
        public Answer nothing() {
          return Answer.json(OK, new Received(List.of()));
        }

        @Override
        public Answer found(PopAnswer found, String broker) {
          Unpacking unpacking = new Unpacking();
          return Answer.json(
              OK,
              Json.write(
                  new Received(
                      found.messages().stream()
                          .map(message -> Delivered.of(message, found.lease(), broker, unpacking))
                          .toList())));
        }
      };

  private final HttpNode node;
  private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet();

  Receiving(HttpNode node) {
    this.node = node;
  }

  /**
   * The messages leased to the consumer; empty if none arrived.
   */
  record Received(List<Delivered> messages) {}

  /**
   * Formats the result of a poll.
   */
  interface Form {

    /**
     * Returns the response for a poll that timed out without messages.
     */
    Answer nothing();

    /**
     * Returns the response with the leased messages, whose bytes are valid only during this call.
     */
    Answer found(PopAnswer found, String broker);
  }

  CompletionStage<Answer> receive(Request request, ByteBuffer body) {
    return receive(request, JSON, caller -> pop(request, caller, body));
  }

  /**
   * Polls for messages and responds in the given format.
   * @param wish builds the POP request for the caller that is passed to it
   */
  CompletionStage<Answer> receive(
      Request request, Form form, Function<HttpCaller, PopRequest> wish) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    PopRequest pop = wish.apply(request.caller().whileOpen(() -> !answer.isDone()));
    PopServices popping = request.caller().services().consuming().popping();
    Handover from = new Handover(popping, pop, request.caller().services().identity().name(), form);
    await(answer, form);
    try {
      var _ =
          popping
              .pop(pop)
              .whenCompleteAsync(
                  (found, failure) -> answer(from, found, failure, answer), node.blocking());
    } catch (RuntimeException e) {
      answer.completeExceptionally(e);
    }
    return answer;
  }

  /**
   * Registers a long poll. If the server stops first, the poll completes without messages.
   */
  void await(CompletableFuture<Answer> answer, Form form) {
    if (node.traffic().value(TrafficMetric.ANSWERS_UNSENT_BYTES)
        > node.settings().limits().unsentBytes()) {
      throw new Refusal(
              429,
              "OVERLOADED",
              "Too many responses are waiting to be read by clients ("
                  + HttpSettings.PREFIX
                  + ".max-unsent-size)",
              "Try again.")
          .with("Retry-After", "1");
    }
    Waiter waiter = new Waiter(answer, form);
    waiting.add(waiter);
    node.traffic().add(TrafficMetric.RECEIVES_WAITING, 1);
    var _ =
        answer.whenComplete((_, _) -> {
          waiting.remove(waiter);
          node.traffic().add(TrafficMetric.RECEIVES_WAITING, -1);
        });
    if (node.traffic().requests().isClosed()) {
      // The poll may have been registered after the other polls were ended.
      answer.complete(form.nothing());
    }
  }

  private static PopRequest pop(Request request, HttpCaller caller, ByteBuffer body) {
    JsonObject wish = Json.readObject(body);
    String topic = wish.text("topic");
    PopRequest pop =
        new PopRequest(
            caller,
            request.name("group"),
            topic,
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            (int) wish.number("max", USUAL_MESSAGES, 1, MOST_MESSAGES),
            wish.number("leaseMs", USUAL_LEASE_MS, 1, MOST_LEASE_MS),
            wish.number("waitMs", 0, 0, MOST_WAIT_MS),
            false,
            filter(topic, wish.optionalText("filter"), wish.optionalText("filterType")),
            wish.flag("ordered"),
            wish.optionalText("attemptId").orElse(""));
    wish.rejectUnknownMembers();
    return pop;
  }

  static Optional<Subscription> filter(
      String topic, Optional<String> filter, Optional<String> filterType) {
    String type = filterType.orElse(Subscription.TAG);
    if (!type.equals(Subscription.TAG) && !type.equals(Subscription.SQL92)) {
      throw HttpProblemException.invalid(
          "'filterType' is '" + type + "'", "It is TAG or SQL92; TAG if you leave it out.");
    }
    return filter.map(text -> new Subscription(topic, type, text, 0));
  }

  /**
   * The context of a POP request whose messages are to be delivered.
   */
  private record Handover(PopServices popping, PopRequest pop, String broker, Form form) {

    /**
     * Makes messages that the consumer did not receive available to others immediately. Blocks.
     */
    void takeBack(List<Delivery> deliveries) {
      if (pop.ordered() && !pop.attemptId().isEmpty()) {
        // The consumer retries with the same attempt id and gets the same messages; until then no
        // other consumer may overtake it.
        return;
      }
      var _ =
          popping
              .leases()
              .hold(pop.consumerGroup(), deliveries, 0)
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  LOG.debug("the messages will be redelivered when their leases expire: {}", failure.toString());
                }
              });
    }
  }

  private void answer(
      Handover from,
      @Nullable PopAnswer found,
      @Nullable Throwable failure,
      CompletableFuture<Answer> answer) {
    if (found == null) {
      answer.completeExceptionally(
          failure == null ? new IllegalStateException("no answer") : failure);
      return;
    }
    try (found) {
      switch (found.status()) {
        case NOTHING_NEW -> answer.complete(from.form().nothing());
        case TOO_MANY_WAITING ->
            answer.completeExceptionally(
                new Refusal(
                        429,
                        "OVERLOADED",
                        "There is no message, and too many consumers are waiting",
                        "Retry later, or without 'waitMs'.")
                    .with("Retry-After", "1"));
        case FOUND -> handOver(from, found, answer);
      }
    } catch (RuntimeException e) {
      // Top-level handler: the leased messages are redelivered when their leases expire.
      answer.completeExceptionally(e);
    }
  }

  private void handOver(Handover from, PopAnswer found, CompletableFuture<Answer> answer) {
    List<Delivery> deliveries =
        found.messages().stream().map(message -> Delivery.of(message, found.lease())).toList();
    Answer full =
        from.form()
            .found(found, from.broker())
            .ifLost(() -> node.blocking().execute(() -> from.takeBack(deliveries)));
    if (!answer.complete(full)) {
      from.takeBack(deliveries);
    }
  }

  /**
   * Completes all long polls without messages.
   */
  void endWaiting() {
    waiting.forEach(waiter -> waiter.answer.complete(waiter.form.nothing()));
  }

  /**
   * A long poll, compared by identity.
   */
  private static final class Waiter {
    private final CompletableFuture<Answer> answer;
    private final Form form;

    private Waiter(CompletableFuture<Answer> answer, Form form) {
      this.answer = answer;
      this.form = form;
    }
  }
}
