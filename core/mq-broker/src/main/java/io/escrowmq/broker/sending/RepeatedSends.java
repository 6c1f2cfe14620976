package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Recognises a message that its sender tries again. The tries of one message run one after the
 * other, and a later one looks into the store's index before it writes. Thread-safe, non-blocking.
 *
 * <p>The first try may be the last to arrive: a server that was paused reads the connection that
 * the sender gave up beside the new one. So later tries are remembered. Memory suffices for that,
 * because connections end with the broker.
 */
public final class RepeatedSends {

  /** Later tries that are remembered; far more than senders have unanswered at a time. */
  private static final int MOST_REMEMBERED = 65_536;

  /** Copies with one unique key that are compared; senders that keep the rules have one. */
  private static final int MOST_COMPARED = 16;

  private final Storage storage;
  private final Background background;
  private final Ids ids;
  private final Counters counters;

  /** The end of each message's newest try. */
  private final Map<String, CompletableFuture<Void>> newest = new ConcurrentHashMap<>();

  /** The oldest first. Guarded by itself. */
  private final Queue<Try> remembered = new ArrayDeque<>();

  private record Try(String uniqueKey, CompletableFuture<Void> end) {}

  public RepeatedSends(Storage storage, Background background, Ids ids, Counters counters) {
    this.storage = storage;
    this.background = background;
    this.ids = ids;
    this.counters = counters;
  }

  /**
   * One try of a message that is visible at once.
   *
   * @param store stores it like any other message, and does not throw
   */
  CompletionStage<SendReceipt> send(
      SendRequest request,
      String uniqueKey,
      boolean repeated,
      Function<SendRequest, CompletionStage<SendReceipt>> store) {
    CompletableFuture<Void> end = new CompletableFuture<>();
    CompletableFuture<Void> earlier = newest.put(uniqueKey, end);
    if (earlier == null && !repeated) {
      CompletionStage<SendReceipt> first = store.apply(request);
      first.whenComplete((_, _) -> {
        newest.remove(uniqueKey, end);
        end.complete(null);
      });
      return first;
    }
    remember(new Try(uniqueKey, end));
    SendRequest owned = Encoder.owned(request);
    return Failures.unwrapped(
        (earlier == null ? CompletableFuture.<Void>completedFuture(null) : earlier)
            .thenCompose(_ -> settled())
            .thenApplyAsync(_ -> find(owned, uniqueKey), background.workers())
            .thenCompose(found -> found.isPresent() ? known(found.get()) : store.apply(owned))
            .whenComplete((_, _) -> end.complete(null)));
  }

  private void remember(Try later) {
    synchronized (remembered) {
      remembered.add(later);
      if (remembered.size() > MOST_REMEMBERED) {
        Try oldest = remembered.remove();
        var _ = oldest.end().thenRun(() -> newest.remove(oldest.uniqueKey(), oldest.end()));
      }
    }
  }

  /**
   * A write that changes nothing. An earlier one that failed with an unknown outcome has happened
   * when this one is answered, or never will.
   */
  private CompletionStage<?> settled() {
    return storage.write(WriteBatch.of(new Mutation.Discard(ids.fresh())));
  }

  private Optional<Message> find(SendRequest request, String uniqueKey) {
    MessageIndex.Query query =
        new MessageIndex.Query(
            request.topic(),
            MessageIndex.Field.UNIQUE_ID,
            uniqueKey,
            0,
            Long.MAX_VALUE,
            MOST_COMPARED,
            Optional.empty());
    return storage.index().find(query).messages().stream()
        .filter(it -> it.bornTimeMs() == request.bornTimeMs() && it.body().equals(request.body()))
        .findFirst();
  }

  private CompletionStage<SendReceipt> known(Message stored) {
    counters.repeated.increment();
    return CompletableFuture.completedStage(KeyedMessages.receiptOf(stored));
  }
}
