package io.escrowmq.protocol.http.routing;

import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.cluster.TopicPlacement;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Receives from all shards. Each request begins at the next shard, and takes the available messages
 * of one shard after the other. A request waits only through {@link ShardWatches}, which lease
 * nothing. Thread-safe; blocks.
 */
final class ClusterReceiver {

  private static final int MAX_WAITING = 20_000;

  /** No further shard is asked for a response of this size. */
  private static final long FULL_RESPONSE_BYTES = 1 << 20;

  /** How long leased messages wait for the messages of a further shard. */
  private static final Duration FURTHER_SHARD_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration DISCONNECT_CHECK_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long a request that has found nothing waits for an unavailable shard, even without a wait
   * time.
   */
  private static final Duration UNAVAILABLE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Slows a consumer whose signals are followed by empty pops, as when a queue has too many
   * unacknowledged messages.
   */
  private static final ExponentialBackoff EMPTY_POP_BACKOFF = ExponentialBackoff.ofMillis(1, 100);

  private final BrokerRouter router;
  private final ShardDirectory directory;
  private final TimeSource time;
  private final ShardWatches watches;
  private final ShardRotation rotation = new ShardRotation();
  private final Semaphore waiting = new Semaphore(MAX_WAITING);

  ClusterReceiver(
      BrokerRouter router, ShardDirectory directory, TimeSource time, Executor blocking) {
    this.router = router;
    this.directory = directory;
    this.time = time;
    this.watches = new ShardWatches(router, blocking);
  }

  List<LeasedBatch> receive(HttpCaller caller, ReceiveCall request, int maxBatches) {
    PendingReceive receive = new PendingReceive(caller, request, maxBatches);
    // A repeated request begins at the same shard, which returns the same messages.
    int first =
        request.attemptId().isEmpty()
            ? rotation.next(request.group() + " " + request.topic(), receive.shards)
            : Math.floorMod(request.attemptId().hashCode(), receive.shards);
    for (int i = 0; i < receive.shards; i++) {
      receive.pop((first + i) % receive.shards);
    }
    if (receive.remainingNanos() > 0) {
      if (!waiting.tryAcquire()) {
        throw BrokerRouter.tooManyWaiting();
      }
      try {
        receive.await();
      } finally {
        waiting.release();
      }
    }
    return receive.result();
  }

  /** One request. Confined to its thread. */
  private final class PendingReceive {
    private final HttpCaller caller;
    private final ReceiveCall request;
    private final int maxBatches;
    private final int shards = Math.max(1, router.brokers().size());
    private final long startNanos = time.nanos();
    private final List<LeasedBatch> batches = new ArrayList<>();
    private final Map<Integer, Throwable> failures = new TreeMap<>();
    private int messages;
    private long bytes;

    PendingReceive(HttpCaller caller, ReceiveCall request, int maxBatches) {
      this.caller = caller;
      this.request = request;
      this.maxBatches = maxBatches;
    }

    void pop(int shard) {
      if (messages >= request.maxMessages()
          || bytes >= FULL_RESPONSE_BYTES
          || batches.size() >= maxBatches
          || isSingleRedelivery()
          || !caller.isOpen()) {
        return;
      }
      CompletableFuture<LeasedBatch> call =
          router.call(shard, ShardOperations.POP, caller, request.withoutWait(messages));
      try {
        add(
            batches.isEmpty()
                ? call.join()
                : call.copy()
                    .orTimeout(
                        Math.min(FURTHER_SHARD_TIMEOUT.toMillis(), request.leaseMs() / 2),
                        TimeUnit.MILLISECONDS)
                    .join());
        failures.remove(shard);
      } catch (CompletionException e) {
        failures.put(shard, e);
        var _ =
            call.thenAccept(late -> {
              late.answer().close();
              // Without the attempt id, because the consumer gets a response and repeats nothing.
              router.release(caller, request.asWatch(0), late.broker(), late.deliveries());
            });
      }
    }

    /** A shard redelivers a message alone if the message may crash its consumer. */
    private boolean isSingleRedelivery() {
      return messages == 1
          && batches.getFirst().answer().messages().getFirst().reconsumeTimes() > 0;
    }

    private void add(LeasedBatch batch) {
      if (batch.deliveries().isEmpty()) {
        batch.answer().close();
        return;
      }
      batches.add(batch);
      messages += batch.deliveries().size();
      bytes += batch.answer().messages().stream().mapToLong(Message::size).sum();
    }

    /**
     * Returns the time that the request may still wait. Throws if a shard has refused the request.
     */
    long remainingNanos() {
      if (!batches.isEmpty() || !caller.isOpen()) {
        return 0;
      }
      Collection<Throwable> relevant = relevantFailures();
      if (!relevant.stream().allMatch(ShardResults::isUnavailable)) {
        throw ShardResults.mostRelevant(
            relevant.stream().filter(it -> !ShardResults.isUnavailable(it)).toList());
      }
      long waitMs =
          Math.max(request.waitMs(), relevant.isEmpty() ? 0 : UNAVAILABLE_TIMEOUT.toMillis());
      return TimeUnit.MILLISECONDS.toNanos(waitMs) - (time.nanos() - startNanos);
    }

    /** Ignores the shards that do not have the topic, unless no shard has the topic. */
    private Collection<Throwable> relevantFailures() {
      Optional<TopicPlacement> placement =
          failures.isEmpty() ? Optional.empty() : directory.knownPlacement(request.topic());
      List<Throwable> relevant =
          failures.entrySet().stream()
              .filter(it ->
                  placement.map(known -> known.readShards().contains(it.getKey())).orElse(true))
              .map(Map.Entry::getValue)
              .filter(it -> !ShardResults.has(it, ErrorCode.TOPIC_NOT_FOUND))
              .toList();
      return relevant.isEmpty() && failures.size() == shards ? failures.values() : relevant;
    }

    void await() {
      BlockingQueue<Integer> signals = new ArrayBlockingQueue<>(shards);
      List<ShardWatches.ShardWaiter> waiters =
          IntStream.range(0, shards)
              .mapToObj(shard -> new ShardWatches.ShardWaiter(shard, caller, request, signals))
              .toList();
      try {
        waiters.forEach(watches::add);
        int emptyPops = 0;
        for (long left = remainingNanos(); left > 0; left = remainingNanos()) {
          Integer shard =
              signals.poll(
                  Math.min(left, DISCONNECT_CHECK_INTERVAL.toNanos()), TimeUnit.NANOSECONDS);
          if (shard == null) {
            emptyPops = 0;
            popUnavailable();
          } else {
            pop(shard);
            if (batches.isEmpty()
                && (failures.containsKey(shard) || EMPTY_POP_BACKOFF.sleep(++emptyPops, time))) {
              watches.add(waiters.get(shard));
            }
          }
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      } finally {
        waiters.forEach(watches::remove);
      }
    }

    /** A shard that has returned without messages sends no signal. */
    private void popUnavailable() {
      Map.copyOf(failures)
          .forEach((shard, failure) -> {
            if (ShardResults.isUnavailable(failure)) {
              pop(shard);
            }
          });
    }

    /** An empty result means that no shard has a message, so an unavailable shard is an error. */
    List<LeasedBatch> result() {
      Collection<Throwable> unavailable = batches.isEmpty() ? relevantFailures() : List.of();
      if (unavailable.isEmpty()) {
        return batches;
      }
      List<String> brokers = router.brokers();
      List<String> names =
          IntStream.range(0, brokers.size())
              .filter(
                  shard -> failures.containsKey(shard) && unavailable.contains(failures.get(shard)))
              .mapToObj(brokers::get)
              .toList();
      RuntimeException cause = ShardResults.mostRelevant(unavailable);
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "no message was received, and the messages of "
              + names
              + " are unavailable: "
              + cause.getMessage(),
          cause instanceof BrokerException refusal ? refusal.remedy() : "Retry in a moment.");
    }
  }
}
