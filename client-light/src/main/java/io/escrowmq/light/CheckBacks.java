package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Request;
import java.util.Objects;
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
  private final String group;
  private final CheckBack application;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(MOST_WAITING),
          Transport.daemons("check-back"),
          (question, pool) -> log.debug("A question about a transaction is left to come again"));

  CheckBacks(Transport transport, String group, CheckBack application) {
    this.transport = transport;
    this.group = group;
    this.application = application;
    threads.allowCoreThreadTimeOut(true);
  }

  /** Does not block. */
  void asked(Link broker, Frame question) {
    threads.execute(() -> answer(broker, question));
  }

  private void answer(Link broker, Frame question) {
    String key = question.field("transactionId");
    // A half message of an official producer in this group has an id that the application never
    // chose: not to know it says nothing.
    boolean ours = question.field("topic").equals(Codes.TRANSACTION_TOPIC);
    Request end =
        new Request(Codes.END_TRANSACTION)
            .with("producerGroup", group)
            .with("tranStateTableOffset", question.field("tranStateTableOffset"))
            .with("commitLogOffset", question.field("commitLogOffset"))
            .with("msgId", question.field("msgId"))
            .with("transactionId", key)
            .with("fromTransactionCheck", true)
            .with("commitOrRollback", numberOf(ours ? outcomeOf(key) : Outcome.UNKNOWN));
    Futures.then(
        Exchange.begin(
            transport, new Exchange.Ask(broker, end, "answering for transaction " + key)),
        (answer, failure) -> {
          if (failure != null) {
            log.warn("{}; unless it is decided, the broker asks again", failure.getMessage());
          }
        });
  }

  private Outcome outcomeOf(String key) {
    try {
      return Objects.requireNonNull(application.outcomeOf(key), "the outcome is null");
    } catch (Exception e) { // whatever the application throws
      log.warn("The check-back failed for transaction {}: it is asked again later", key, e);
      return Outcome.UNKNOWN;
    }
  }

  private static int numberOf(Outcome outcome) {
    return switch (outcome) {
      case COMMIT -> 8;
      case ROLLBACK -> 12;
      case UNKNOWN -> 0;
    };
  }

  /** Questions are dropped, and those who answer them interrupted; brokers ask somebody else. */
  void close() {
    threads.shutdownNow();
  }
}
