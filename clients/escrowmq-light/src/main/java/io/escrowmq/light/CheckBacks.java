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

/** Has the application answer the questions of brokers about its transactions. Thread-safe. */
final class CheckBacks {

  private static final Logger log = LoggerFactory.getLogger(CheckBacks.class);

  private static final int THREADS = 4;

  /** A question beyond these gets no answer, and comes again. */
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
          (question, pool) -> log.debug("A question about a transaction is left to come again"));

  /** Answers for one producer group. May block. */
  @FunctionalInterface
  interface Answers {
    Outcome outcomeOf(String key, StoredMessage held) throws Exception;
  }

  CheckBacks(Transport transport) {
    this.transport = transport;
    threads.allowCoreThreadTimeOut(true);
  }

  /** Throws {@link IllegalStateException} if somebody answers for the group already. */
  void add(String group, Answers answers) {
    if (byGroup.putIfAbsent(group, answers) != null) {
      throw new IllegalStateException(
          "this client answers for producer group " + group + " already");
    }
  }

  /** Does not block. */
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
            transport, new Exchange.Ask(broker, end, "answering for transaction " + key)),
        (answer, failure) -> {
          if (failure != null) {
            log.warn("{}; unless it is decided, the broker asks again", failure.getMessage());
          }
        });
  }

  private static Outcome outcomeOf(Answers answers, String key, StoredMessage held) {
    try {
      return Objects.requireNonNull(answers.outcomeOf(key, held), "the outcome is null");
    } catch (Exception e) { // whatever the application throws
      log.warn("The check-back failed for transaction {}: it is asked again later", key, e);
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

  /** Questions are dropped, and those who answer them interrupted; brokers ask somebody else. */
  void close() {
    threads.shutdownNow();
  }
}
