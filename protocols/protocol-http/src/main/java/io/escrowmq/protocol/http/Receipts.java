package io.escrowmq.protocol.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.Delivery.Outcome;
import io.escrowmq.spi.protocol.PopServices;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The routes with which consumers acknowledge, retry, extend or dead-letter leased messages.
 */
final class Receipts {

  private static final int MOST = 1_000;
  private static final int OK = 200;
  private static final int MULTI_STATUS = 207;
  private static final int CONFLICT = 409;

  /**
   * The result of a request.
   * @param status absent if all receipts succeeded, as are the next three fields
   * @param outcomes one for each receipt, in request order
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Outcomes(
      @Nullable Integer status,
      @Nullable String code,
      @Nullable String detail,
      @Nullable String hint,
      List<Outcome> outcomes) {}

  /**
   * The receipts of one request, for messages of one group.
   */
  private record Word(PopServices popping, String group, List<Optional<Delivery>> named) {

    /**
     * Returns the deliveries of the receipts that could be parsed.
     */
    List<Delivery> deliveries() {
      return named.stream().flatMap(Optional::stream).toList();
    }
  }

  private final Credits credits;

  Receipts(Credits credits) {
    this.credits = credits;
  }

  CompletionStage<Answer> acknowledge(Request request, ByteBuffer body) {
    JsonObject members = Json.readObject(body);
    Word word = word(request, members);
    members.rejectUnknownMembers();
    return acknowledged(word).thenApply(Receipts::answer);
  }

  /**
   * Acknowledges messages for a client that does not use JSON, and returns one outcome per receipt.
   */
  CompletionStage<List<Outcome>> acknowledge(
      HttpCaller caller, String group, List<String> receipts) {
    return acknowledged(word(caller, group, receipts));
  }

  private CompletionStage<List<Outcome>> acknowledged(Word word) {
    return settled(
        word,
        word.popping().ack(word.group(), word.deliveries()).thenApply(it -> outcomes(word, it)));
  }

  /**
   * Extends the leases to the given time from now; the receipts stay valid.
   */
  CompletionStage<Answer> extend(Request request, ByteBuffer body) {
    JsonObject members = Json.readObject(body);
    Word word = word(request, members);
    long leaseMs = members.number("leaseMs", Receiving.USUAL_LEASE_MS, 1, Receiving.MOST_LEASE_MS);
    members.rejectUnknownMembers();
    return word.popping()
        .leases()
        .hold(word.group(), word.deliveries(), leaseMs)
        .thenApply(it -> {
          credits.extended(word.group(), word.deliveries(), Duration.ofMillis(leaseMs));
          return answer(outcomes(word, it));
        });
  }

  /**
   * Returns the messages to the group for another attempt.
   */
  CompletionStage<Answer> retry(Request request, ByteBuffer body) {
    JsonObject members = Json.readObject(body);
    Word word = word(request, members);
    long delayMs = members.number("delayMs", 0, 0, Receiving.MOST_LEASE_MS);
    members.rejectUnknownMembers();
    return each(
        word,
        delivery ->
            word.popping()
                .changeInvisible(word.group(), delivery, delayMs)
                .thenApply(PopServices.Changed::outcome));
  }

  /** Makes the messages dead letters of the group. */
  CompletionStage<Answer> giveUp(Request request, ByteBuffer body) {
    JsonObject members = Json.readObject(body);
    Word word = word(request, members);
    members.rejectUnknownMembers();
    return each(word, delivery -> word.popping().leases().giveUp(word.group(), delivery));
  }

  /**
   * Returns the credits of the settled messages to their push consumer.
   */
  private <T> CompletionStage<T> settled(Word word, CompletionStage<T> answer) {
    return answer.thenApply(it -> {
      credits.settled(word.group(), word.deliveries());
      return it;
    });
  }

  private CompletionStage<Answer> each(
      Word word, Function<Delivery, CompletionStage<Outcome>> action) {
    List<CompletableFuture<Outcome>> outcomes =
        word.deliveries().stream()
            .map(delivery -> action.apply(delivery).toCompletableFuture())
            .toList();
    return settled(
        word,
        CompletableFuture.allOf(outcomes.toArray(CompletableFuture[]::new))
            .thenApply(_ ->
                answer(outcomes(word, outcomes.stream().map(CompletableFuture::join).toList()))));
  }

  private static Word word(Request request, JsonObject members) {
    return word(request.caller(), request.name("group"), members.texts("receipts"));
  }

  private static Word word(HttpCaller caller, String group, List<String> receipts) {
    if (receipts.isEmpty() || receipts.size() > MOST) {
      throw HttpProblemException.invalid(
          "The request has " + receipts.size() + " 'receipts', and has to have 1 to " + MOST,
          "Send them as they came with the messages.");
    }
    String broker = caller.services().identity().name();
    List<Optional<Delivery>> named = new ArrayList<>();
    for (String text : receipts) {
      Optional<Receipt> receipt = Receipt.parse(text);
      if (receipt.isPresent() && !receipt.get().broker().equals(broker)) {
        throw new Refusal(
            421,
            "OTHER_BROKER",
            "The receipt "
                + text
                + " is of broker "
                + receipt.get().broker()
                + ", and this is "
                + broker
                + "; nothing was done",
            "Send it to where the message came from.");
      }
      // An invalid receipt must not prevent the others from being acknowledged.
      named.add(receipt.map(Receipt::delivery));
    }
    return new Word(
        caller.services().consuming().popping(), group, Collections.unmodifiableList(named));
  }

  /**
   * Returns one outcome for each receipt, including the unparsable ones.
   */
  private static List<Outcome> outcomes(Word word, List<Outcome> ofDeliveries) {
    Iterator<Outcome> next = ofDeliveries.iterator();
    return word.named().stream().map(it -> it.isPresent() ? next.next() : Outcome.UNKNOWN).toList();
  }

  private static Answer answer(List<Outcome> outcomes) {
    long done = outcomes.stream().filter(Outcome.DONE::equals).count();
    if (done == outcomes.size()) {
      return Answer.json(OK, new Outcomes(null, null, null, null, outcomes));
    }
    int status = done == 0 ? CONFLICT : MULTI_STATUS;
    Outcomes answer =
        new Outcomes(
            status,
            "RECEIPT_NOT_VALID",
            done
                + " of "
                + outcomes.size()
                + " messages were this consumer's; nothing changed for"
                + " the others",
            "STALE: the lease has expired, and the message will be redelivered. UNKNOWN:" + " the group never received a message with this receipt.",
            outcomes);
    return done == 0
        ? Answer.json(status, Problems.TYPE, answer, Map.of())
        : Answer.json(status, answer);
  }
}
