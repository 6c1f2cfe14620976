package io.escrowmq.light;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoredMessage;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the check-backs of brokers to the application and sends the outcomes back. Thread-safe.
 */
final class CheckBackDispatcher {

  private static final Logger log = LoggerFactory.getLogger(CheckBackDispatcher.class);

  private static final int THREADS = 4;

  /** Check-backs beyond this limit are dropped; the broker repeats them. */
  private static final int MAX_QUEUED_CHECKS = 2_000;

  private final ClientTransport transport;
  private final Map<String, OutcomeResolver> byGroup = new ConcurrentHashMap<>();
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(MAX_QUEUED_CHECKS),
          DaemonThreads.factory("check-back"),
          (request, pool) -> log.debug("Dropped a check-back; the broker will repeat it"));

  /** Resolves the transaction outcomes of one producer group. May block. */
  @FunctionalInterface
  interface OutcomeResolver {
    Outcome outcomeOf(String key, StoredMessage halfMessage) throws Exception;
  }

  CheckBackDispatcher(ClientTransport transport) {
    this.transport = transport;
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Registers a group's resolver. Throws {@link IllegalStateException} if the group already has
   * one.
   */
  void add(String group, OutcomeResolver resolver) {
    if (byGroup.putIfAbsent(group, resolver) != null) {
      throw new IllegalStateException(
          "this client already answers check-backs for producer group "
              + group
              + "; register each group only once");
    }
  }

  /** Queues a check-back. Does not block. */
  void dispatch(ServerChannel broker, InboundFrame request) {
    threads.execute(() -> answer(broker, request));
  }

  private void answer(ServerChannel broker, InboundFrame request) {
    String key = request.field("transactionId");
    StoredMessage halfMessage = StoredMessage.allOf(request.body()).get(0);
    String group = halfMessage.property(PropertyCodec.PRODUCER_GROUP).orElse("");
    OutcomeResolver resolver = byGroup.get(group);
    if (resolver == null) {
      return;
    }
    OutboundRequest end =
        new OutboundRequest(ProtocolCodes.END_TRANSACTION)
            .with("producerGroup", group)
            .with("topic", halfMessage.topic())
            .with("tranStateTableOffset", request.field("tranStateTableOffset"))
            .with("commitLogOffset", request.field("commitLogOffset"))
            .with("msgId", request.field("msgId"))
            .with("transactionId", key)
            .with("fromTransactionCheck", true)
            .with("commitOrRollback", decisionCodeOf(outcomeOf(resolver, key, halfMessage)));
    ClientFutures.whenComplete(
        RetryingRequest.begin(
            transport,
            new RetryingRequest.FixedOperation(
                broker, end, "answering the check-back for transaction " + key)),
        (answer, failure) -> {
          if (failure != null) {
            log.warn(
                "{}; the broker will check back again unless the transaction is decided",
                failure.getMessage());
          }
        });
  }

  private static Outcome outcomeOf(
      OutcomeResolver resolver, String key, StoredMessage halfMessage) {
    try {
      return Objects.requireNonNull(
          resolver.outcomeOf(key, halfMessage), "the check-back handler returned null");
    } catch (Exception e) { // any exception from application code
      log.warn("The check-back failed for transaction {}; the broker will retry later", key, e);
      return Outcome.UNKNOWN;
    }
  }

  private static int decisionCodeOf(Outcome outcome) {
    return switch (outcome) {
      case COMMIT -> ProtocolCodes.COMMIT;
      case ROLLBACK -> ProtocolCodes.ROLLBACK;
      case UNKNOWN -> 0;
    };
  }

  /**
   * Drops queued check-backs and interrupts running ones. Brokers then check back with another
   * client.
   */
  void close() {
    threads.shutdownNow();
  }
}
