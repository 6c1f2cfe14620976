package io.escrowmq.http.api.routing;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.cluster.TopicLayout.Target;
import io.escrowmq.spi.protocol.cluster.TopicPlacement;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends each message to the shard that its ordering key or idempotency key chooses, and other
 * messages to the topic's shards in turn. A message is routed again only after a refusal, and never
 * after an unknown outcome. Thread-safe; never blocks.
 */
public final class SendRouter {

  private static final int ANY_QUEUE = -1;

  private final Function<String, Optional<TopicPlacement>> knownPlacement;
  private final Function<String, TopicPlacement> readPlacement;
  private final TimeSource time;
  private final Executor blocking;
  private final ShardRotation rotation = new ShardRotation();

  /**
   * A message, and the transport that carries it to a shard.
   *
   * @param <R> the result of a send that the shard has not refused
   */
  public interface RoutedSend<R> {

    String topic();

    /** Returns the properties in wire format, at least those that can choose a queue. */
    String properties();

    /** Returns the key by which a shard recognizes a repeated send. */
    default Optional<String> idempotencyKey() {
      return Optional.empty();
    }

    /** Whether the topic's messages without any key all go to one shard, rather than in turn. */
    default boolean staysOnOneShard() {
      return false;
    }

    /** Starts the send. The future fails with a retriable code only if the send had no effect. */
    CompletableFuture<R> sendTo(Target target, TopicPlacement placement);

    /** Whether the result shows that this send, and not an earlier one, has stored the message. */
    default boolean isNewlyStored(R result) {
      return true;
    }
  }

  /**
   * Creates a router.
   *
   * @param knownPlacement returns a topic's placement, which may be outdated, on the caller's
   *     thread
   * @param readPlacement reads a topic's current placement; may block
   * @param blocking runs the reads and the pauses between attempts
   */
  public SendRouter(
      Function<String, Optional<TopicPlacement>> knownPlacement,
      Function<String, TopicPlacement> readPlacement,
      TimeSource time,
      Executor blocking) {
    this.knownPlacement = knownPlacement;
    this.readPlacement = readPlacement;
    this.time = time;
    this.blocking = blocking;
  }

  /**
   * Sends the messages of one request, and returns a result for each.
   *
   * @param isOpen whether the client still waits; otherwise a refused message is not sent again
   */
  public <R> List<CompletableFuture<R>> send(
      List<? extends RoutedSend<R>> messages, BooleanSupplier isOpen) {
    List<PendingSend<R>> sends = messages.stream().map(it -> new PendingSend<R>(it)).toList();
    new SendBatch<>(isOpen, sends).start();
    return sends.stream().map(it -> it.result).toList();
  }

  /** A message and its latest attempt. */
  private static final class PendingSend<R> {
    final RoutedSend<R> call;
    final CompletableFuture<R> result = new CompletableFuture<>();
    CompletableFuture<R> attempt = result;

    /** The topic and key within which the message must keep its order; empty without a key. */
    String sequence = "";

    /** The target of the latest attempt, then the remaining ones of an idempotency key. */
    List<Target> targets = List.of();

    PendingSend(RoutedSend<R> call) {
      this.call = call;
    }

    String topic() {
      return call.topic();
    }
  }

  /**
   * The messages of one request. Each round sends the remaining messages in order, and waits for
   * all results. Used by one thread at a time.
   */
  private final class SendBatch<R> {
    private final BooleanSupplier isOpen;
    private final long startNanos = time.nanos();
    private final Map<String, TopicPlacement> placements = new HashMap<>();
    private List<PendingSend<R>> remaining;
    private boolean placementsRead;
    private boolean outdated;
    private int failedRounds;

    /**
     * Whether idempotency keys go to their own shard first, {@linkplain TopicLayout#unchecked
     * unchecked}. That shard may refuse a message and accept the next, so a round then has one
     * message of each sequence. Several messages go this way only if a former shard is unavailable.
     */
    private boolean unchecked;

    private boolean formerShardFailed;

    /** The messages that wait for an earlier message of their sequence, in order. */
    private final List<PendingSend<R>> deferred = new ArrayList<>();

    SendBatch(BooleanSupplier isOpen, List<PendingSend<R>> sends) {
      this.isOpen = isOpen;
      this.remaining = sends;
      this.unchecked = sends.size() == 1;
    }

    void start() {
      for (PendingSend<R> send : remaining) {
        knownPlacement
            .apply(send.topic())
            .ifPresentOrElse(it -> placements.put(send.topic(), it), () -> outdated = true);
      }
      if (outdated) {
        blocking.execute(this::prepareRound);
      } else {
        sendRound();
      }
    }

    private void prepareRound() {
      try {
        if (outdated) {
          if (failedRounds > 0) {
            boolean _ = ShardResults.BACKOFF.sleep(failedRounds, time);
          }
          remaining.stream()
              .map(PendingSend::topic)
              .distinct()
              .forEach(topic ->
                  placements.put(
                      topic, ShardResults.retrying(time, () -> readPlacement.apply(topic))));
          placementsRead = true;
          outdated = false;
        }
        sendRound();
      } catch (RuntimeException e) {
        // Top-level handler: every message needs a result.
        remaining.forEach(it -> it.result.completeExceptionally(e));
        deferred.forEach(it -> it.result.completeExceptionally(e));
      }
    }

    private void sendRound() {
      if (unchecked) {
        deferSuccessors();
      }
      CompletableFuture<?>[] attempts = new CompletableFuture<?>[remaining.size()];
      for (int i = 0; i < attempts.length; i++) {
        PendingSend<R> send = remaining.get(i);
        send.attempt = attempt(send);
        attempts[i] = send.attempt;
      }
      var _ = CompletableFuture.allOf(attempts).whenComplete((_, _) -> endRound());
    }

    private void deferSuccessors() {
      Set<String> sequences = new HashSet<>();
      List<PendingSend<R>> first = new ArrayList<>();
      for (PendingSend<R> send : remaining) {
        (send.sequence.isEmpty() || sequences.add(send.sequence) ? first : deferred).add(send);
      }
      deferred.forEach(it -> it.targets = List.of());
      remaining = first;
    }

    /** Returns the deferred messages, except those that fail with their predecessor. */
    private List<PendingSend<R>> takeDeferred() {
      Map<String, Throwable> failures = new HashMap<>();
      remaining.stream()
          .filter(it -> it.result.isCompletedExceptionally())
          .forEach(it -> failures.put(it.sequence, it.result.exceptionNow()));
      List<PendingSend<R>> next = new ArrayList<>();
      for (PendingSend<R> send : deferred) {
        Throwable failure = failures.get(send.sequence);
        if (failure == null) {
          next.add(send);
        } else {
          send.result.completeExceptionally(failure);
        }
      }
      deferred.clear();
      return next;
    }

    private CompletableFuture<R> attempt(PendingSend<R> send) {
      TopicPlacement placement = Objects.requireNonNull(placements.get(send.topic()));
      if (send.targets.isEmpty()) {
        Optional<String> key = placement.partitionKey().apply(send.call.properties());
        send.sequence = key.map(it -> send.topic() + " " + it).orElse("");
        send.targets = targetsOf(send.call, key, placement.layout());
        if (unchecked && send.targets.size() > 1) {
          Target own = send.targets.getLast();
          send.targets = new ArrayList<>(send.targets);
          send.targets.addFirst(
              new Target(own.shard(), own.queue(), placement.layout().unchecked().version()));
        }
      }
      return send.call.sendTo(send.targets.getFirst(), placement);
    }

    private void endRound() {
      List<PendingSend<R>> again = new ArrayList<>();
      // A refused message is not sent again if a later message with its key may be stored.
      Set<String> overtaken = new HashSet<>();
      for (PendingSend<R> send : remaining.reversed()) {
        if (!send.attempt.isCompletedExceptionally()) {
          R sent = send.attempt.resultNow();
          if (send.call.isNewlyStored(sent)) {
            overtaken.add(send.sequence);
          }
          send.result.complete(sent);
        } else if ((send.sequence.isEmpty() || !overtaken.contains(send.sequence))
            && prepareRetry(send)) {
          again.add(send);
        } else {
          overtaken.add(send.sequence);
          send.result.completeExceptionally(send.attempt.exceptionNow());
        }
      }
      unchecked |= formerShardFailed;
      failedRounds += again.isEmpty() ? 0 : 1;
      remaining = Stream.concat(again.reversed().stream(), takeDeferred().stream()).toList();
      if (!remaining.isEmpty()) {
        blocking.execute(this::prepareRound);
      }
    }

    private boolean prepareRetry(PendingSend<R> send) {
      Throwable failure = send.attempt.exceptionNow();
      boolean missing = ShardResults.has(failure, ErrorCode.TOPIC_NOT_FOUND);
      if (send.targets.size() > 1
          && (missing || ShardResults.has(failure, ErrorCode.STALE_LAYOUT))) {
        // A former shard does not know the idempotency key, or the current one cannot rule that
        // out.
        send.targets = send.targets.subList(1, send.targets.size());
        return true;
      }
      boolean skipsLookup = !unchecked && isFailedLookup(send.targets.getFirst(), failure);
      formerShardFailed |= skipsLookup;
      send.targets = List.of();
      outdated = true;
      // A shard that has left the topic refuses messages without a key with one of these codes.
      boolean mayHaveLeft = missing || ShardResults.has(failure, ErrorCode.NO_PERMISSION);
      return isOpen.getAsBoolean()
          && (skipsLookup
              || (mayHaveLeft && !placementsRead)
              || ShardResults.shouldRetry(failure, time.nanos() - startNanos));
    }
  }

  /** A lookup stores nothing, so its message can be sent even after an unknown outcome. */
  private static boolean isFailedLookup(Target target, Throwable failure) {
    return target.version() < 0
        && ShardResults.isUnavailable(failure)
        && !ShardResults.has(failure, ErrorCode.OVERLOADED);
  }

  private List<Target> targetsOf(RoutedSend<?> send, Optional<String> key, TopicLayout layout) {
    if (send.idempotencyKey().isPresent()) {
      return layout.targetsOf(key, send.idempotencyKey().get());
    }
    if (key.isPresent()) {
      return List.of(layout.queueOf(key.get()));
    }
    if (send.staysOnOneShard()) {
      int shard = layout.queueOf(send.topic()).shard();
      return List.of(new Target(shard, ANY_QUEUE, TopicLayout.NO_VERSION));
    }
    List<Integer> shards = layout.shards();
    return List.of(
        new Target(
            shards.isEmpty() ? 0 : shards.get(rotation.next(send.topic(), shards.size())),
            ANY_QUEUE,
            TopicLayout.NO_VERSION));
  }
}
