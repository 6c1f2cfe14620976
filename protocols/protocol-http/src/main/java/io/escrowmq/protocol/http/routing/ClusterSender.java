package io.escrowmq.protocol.http.routing;

import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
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

/**
 * Sends each message to the shard that its ordering key or idempotency key chooses, and other
 * messages to the topic's shards in turn. A message is routed again only after a refusal, and never
 * after an unknown outcome. Thread-safe; never blocks.
 */
final class ClusterSender {

  private static final int ANY_QUEUE = -1;

  private final BrokerRouter router;
  private final ShardDirectory directory;
  private final TimeSource time;
  private final Executor blocking;
  private final ShardRotation rotation = new ShardRotation();

  ClusterSender(BrokerRouter router, ShardDirectory directory, TimeSource time, Executor blocking) {
    this.router = router;
    this.directory = directory;
    this.time = time;
    this.blocking = blocking;
  }

  List<CompletableFuture<SentOnce>> send(HttpCaller caller, List<SendCall> messages) {
    List<PendingSend> sends =
        messages.stream().map(it -> new PendingSend(it.withCopiedBody())).toList();
    new SendBatch(caller, sends).start();
    return sends.stream().map(it -> it.result).toList();
  }

  /** A message and its latest attempt. */
  private static final class PendingSend {
    final SendCall call;
    final CompletableFuture<SentOnce> result = new CompletableFuture<>();
    CompletableFuture<SentOnce> attempt = result;

    /** The topic and key within which the message must keep its order; empty without a key. */
    String sequence = "";

    /**
     * The shard of the latest attempt, then the shards of later layouts, if the message has an
     * idempotency key.
     */
    List<Target> targets = List.of();

    PendingSend(SendCall call) {
      this.call = call;
    }

    String topic() {
      return call.request().topic();
    }
  }

  /**
   * The messages of one request. Each round sends the remaining messages in order, and waits for
   * all results. Used by one thread at a time.
   */
  private final class SendBatch {
    private final HttpCaller caller;
    private final long startNanos = time.nanos();
    private final Map<String, TopicPlacement> placements = new HashMap<>();
    private List<PendingSend> remaining;
    private boolean placementsRead;
    private boolean outdated;
    private int failedRounds;

    SendBatch(HttpCaller caller, List<PendingSend> sends) {
      this.caller = caller;
      this.remaining = sends;
    }

    void start() {
      for (PendingSend send : remaining) {
        directory
            .knownPlacement(send.topic())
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
                      topic, ShardResults.retrying(time, () -> directory.readPlacement(topic))));
          placementsRead = true;
          outdated = false;
        }
        sendRound();
      } catch (RuntimeException e) {
        // Top-level handler: every message needs a result.
        remaining.forEach(it -> it.result.completeExceptionally(e));
      }
    }

    private void sendRound() {
      CompletableFuture<?>[] attempts = new CompletableFuture<?>[remaining.size()];
      for (int i = 0; i < attempts.length; i++) {
        PendingSend send = remaining.get(i);
        send.attempt = attempt(send);
        attempts[i] = send.attempt;
      }
      var _ = CompletableFuture.allOf(attempts).whenComplete((_, _) -> endRound());
    }

    private CompletableFuture<SentOnce> attempt(PendingSend send) {
      if (send.targets.isEmpty()) {
        TopicPlacement placement = Objects.requireNonNull(placements.get(send.topic()));
        Optional<String> key = placement.partitionKey().apply(send.call.request().propertiesText());
        send.sequence = key.map(it -> send.topic() + " " + it).orElse("");
        send.targets = targetsOf(send, key, placement.layout());
      }
      Target target = send.targets.getFirst();
      return router.call(target.shard(), ShardOperations.SEND, caller, send.call.to(target));
    }

    private void endRound() {
      List<PendingSend> again = new ArrayList<>();
      // A refused message is not sent again if a later message with its key may be stored.
      Set<String> overtaken = new HashSet<>();
      for (PendingSend send : remaining.reversed()) {
        if (!send.attempt.isCompletedExceptionally()) {
          SentOnce sent = send.attempt.resultNow();
          if (sent instanceof SentOnce.Stored stored && !stored.repeated()) {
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
      if (!again.isEmpty()) {
        remaining = again.reversed();
        failedRounds++;
        blocking.execute(this::prepareRound);
      }
    }

    private boolean prepareRetry(PendingSend send) {
      Throwable failure = send.attempt.exceptionNow();
      boolean missing = ShardResults.has(failure, ErrorCode.TOPIC_NOT_FOUND);
      if (send.targets.size() > 1
          && (missing || ShardResults.has(failure, ErrorCode.STALE_LAYOUT))) {
        // The shard of an earlier layout does not know the idempotency key.
        send.targets = send.targets.subList(1, send.targets.size());
        return true;
      }
      send.targets = List.of();
      outdated = true;
      // A shard that has left the topic refuses messages without a key with one of these codes.
      boolean mayHaveLeft = missing || ShardResults.has(failure, ErrorCode.NO_PERMISSION);
      return caller.isOpen()
          && ((mayHaveLeft && !placementsRead)
              || ShardResults.shouldRetry(failure, time.nanos() - startNanos));
    }
  }

  private List<Target> targetsOf(PendingSend send, Optional<String> key, TopicLayout layout) {
    if (send.call.key().isPresent()) {
      return layout.targetsOf(key, send.call.key().get().text());
    }
    if (key.isPresent()) {
      return List.of(layout.queueOf(key.get()));
    }
    List<Integer> shards = layout.shards();
    return List.of(
        new Target(
            shards.isEmpty() ? 0 : shards.get(rotation.next(send.topic(), shards.size())),
            ANY_QUEUE,
            TopicLayout.NO_VERSION));
  }
}
