package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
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
final class CheckBacks {

  private static final Logger log = LoggerFactory.getLogger(CheckBacks.class);

  private static final int THREADS = 4;

  /**
   * Check-backs beyond this limit are dropped; the broker repeats them.
   */
  private static final int MOST_WAITING = 2_000;

  private final Transport transport;
  private final Map<String, Answers> byGroup = new ConcurrentHashMap<>();
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(MOST_WAITING),
          Transport.daemons("check-back"),
          (question, pool) -> log.debug("Dropped a check-back; the broker will repeat it"));

  /**
   * Resolves the transaction outcomes of one producer group. May block.
   */
  @FunctionalInterface
  interface Answers {
    Outcome outcomeOf(String key, StoredMessage held) throws Exception;
  }

  CheckBacks(Transport transport) {
    this.transport = transport;
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Registers a group's resolver. Throws {@link IllegalStateException} if the group already has one.
   */
  void add(String group, Answers answers) {
    if (byGroup.putIfAbsent(group, answers) != null) {
      throw new IllegalStateException(
          "this client answers for producer group " + group + " already");
    }
  }

  /**
   * Queues a check-back. Does not block.
   */
  void asked(Link broker, Frame question) {
    threads.execute(() -> answer(broker, question));
  }

  private void answer(Link broker, Frame question) {
    String key = question.field("transactionId");
    StoredMessage held = StoredMessage.allOf(question.body()).get(0);
    String group = held.property(Properties.PRODUCER_GROUP).orElse("");
    Answers answers = byGroup.get(group);
    if (answers == null) {
      return;
    }
    Request end =
        new Request(Codes.END_TRANSACTION)
            .with("producerGroup", group)
            .with("topic", held.topic())
            .with("tranStateTableOffset", question.field("tranStateTableOffset"))
            .with("commitLogOffset", question.field("commitLogOffset"))
            .with("msgId", question.field("msgId"))
            .with("transactionId", key)
            .with("fromTransactionCheck", true)
            .with("commitOrRollback", numberOf(outcomeOf(answers, key, held)));
    Futures.then(
        Exchange.begin(
            transport, new Exchange.Ask(broker, end, "answering the check-back for transaction " + key)),
        (answer, failure) -> {
          if (failure != null) {
            log.warn("{}; the broker will check back again unless the transaction is decided", failure.getMessage());
          }
        });
  }

  private static Outcome outcomeOf(Answers answers, String key, StoredMessage held) {
    try {
      return Objects.requireNonNull(answers.outcomeOf(key, held), "the outcome is null");
    } catch (Exception e) { // any exception from application code
      log.warn("The check-back failed for transaction {}; the broker will retry later", key, e);
      return Outcome.UNKNOWN;
    }
  }

  private static int numberOf(Outcome outcome) {
    return switch (outcome) {
      case COMMIT -> Codes.COMMIT;
      case ROLLBACK -> Codes.ROLLBACK;
      case UNKNOWN -> 0;
    };
  }

  /**
   * Drops queued check-backs and interrupts running ones. Brokers then check back with another client.
   */
  void close() {
    threads.shutdownNow();
  }
}
