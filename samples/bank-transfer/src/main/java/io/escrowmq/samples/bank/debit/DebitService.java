package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.ClientSettings;
import io.escrowmq.samples.bank.contract.Transfer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The paying service. {@link #transfer} debits an account in the service's own database and sends a
 * message, which becomes visible if and only if the debit commits. Thread-safe.
 */
public final class DebitService implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DebitService.class);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
  private static final Duration SEND_TIMEOUT = Duration.ofSeconds(10);
  private static final int CHECK_THREADS = 4;

  private final TransactionMQProducer producer;
  private final String topic;
  private final Clock clock;
  private final ExecutorService checkThreads = Executors.newFixedThreadPool(CHECK_THREADS);
  private final CountDownLatch closed = new CountDownLatch(1);

  public DebitService(
      ClientSettings settings,
      DebitDatabase database,
      Clock clock,
      DebitFaults faults,
      CheckObserver checks) {
    this.topic = settings.topic();
    this.clock = clock;
    producer = new TransactionMQProducer(settings.group());
    settings.applyTo(producer);
    producer.setSendMsgTimeout((int) SEND_TIMEOUT.toMillis());
    producer.setExecutorService(checkThreads);
    producer.setTransactionListener(new DebitTransactionListener(database, faults, checks));
    // Without this call, the client connects to no broker before its first send, and so receives no
    // check-backs.
    producer.setTopics(List.of(topic));
  }

  /**
   * Connects. This instance then answers check-backs, including those for messages that other
   * instances sent.
   */
  public void start() throws MQClientException {
    producer.start();
  }

  /**
   * Creates the topic, so that consumers find it before the first message. Idempotent.
   *
   * @param queues the number of queues
   * @param timeout how long to retry
   * @throws MQClientException if the server did not accept the request within the timeout
   */
  @SuppressWarnings(
      "deprecation") // The client has no other call; operators use the server's tools.
  public void createTopic(int queues, Duration timeout)
      throws MQClientException, InterruptedException {
    Instant deadline = clock.instant().plus(timeout);
    while (true) {
      try {
        producer.createTopic("TBW102", topic, queues, Map.of());
        return;
      } catch (MQClientException e) {
        LOG.warn("topic {} is not created yet: {}", topic, e.toString());
        if (clock.instant().isAfter(deadline) || pause()) {
          throw e;
        }
      }
    }
  }

  /** Waits before a retry. Returns whether this service was closed in the meantime. */
  private boolean pause() throws InterruptedException {
    return closed.await(RETRY_PAUSE.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Makes one transfer. Retries while the server is unreachable, each time with a new message. The
   * message of a failed attempt may have been stored, but it has no debit, so its check-back rolls
   * it back.
   *
   * @param timeout how long to retry
   * @return the result of the local transaction, or null if the result is unknown and a check-back
   *     will settle it from the journal
   * @throws TransferFailedException if the server accepted no message within the timeout
   */
  public @Nullable DebitResult transfer(Transfer transfer, Duration timeout)
      throws TransferFailedException, InterruptedException {
    Instant deadline = clock.instant().plus(timeout);
    while (true) {
      DebitAttempt attempt = new DebitAttempt(transfer);
      MQClientException failure = send(attempt);
      DebitResult result = attempt.result();
      if (attempt.begun() && result != DebitResult.FENCED) {
        return result;
      }
      if (clock.instant().isAfter(deadline) || pause()) {
        throw new TransferFailedException(transfer, timeout, failure);
      }
    }
  }

  private @Nullable MQClientException send(DebitAttempt attempt) {
    Transfer transfer = attempt.transfer();
    try {
      producer.sendMessageInTransaction(
          new Message(topic, "transfer", transfer.id(), transfer.toBody()), attempt);
      return null;
    } catch (MQClientException e) {
      LOG.warn("transfer {}: the send failed, retrying: {}", transfer.id(), e.toString());
      return e;
    }
  }

  @Override
  public void close() {
    closed.countDown();
    producer.shutdown();
    checkThreads.shutdown();
  }
}
