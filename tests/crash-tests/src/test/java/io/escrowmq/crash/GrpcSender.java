package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.crash.ClientJournal.Event;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.apache.rocketmq.shaded.io.grpc.StatusRuntimeException;

/**
 * Sends ordered, delayed and transactional messages, each key at most once. A transaction's outcome
 * follows from its key, so any process gives the same answer to a check-back after a kill.
 */
final class GrpcSender {

  private static final int MAX_PAUSE_MS = 30;
  private static final int MESSAGE_GROUPS = 3;

  /**
   * Errors that a retry does not change: the opposite decision is recorded, or the transaction is
   * unknown.
   */
  private static final String CONFLICT = "response-code=42800";

  private static final String NOT_KNOWN = "response-code=40018";

  private final String name;
  private final ClientJournal journal;
  private final CountDownLatch quiet;

  /** Starts above the numbers that earlier processes have used. */
  private final AtomicLong number = new AtomicLong(System.currentTimeMillis() * 1_000_000);

  GrpcSender(String name, ClientJournal journal, CountDownLatch quiet) {
    this.name = name;
    this.journal = journal;
    this.quiet = quiet;
  }

  private interface Step {
    void send(Producer producer, Random random) throws ClientException, InterruptedException;
  }

  /** Sends until told to stop, and writes a journal entry once no send is in flight. */
  void send(ClientConfiguration configuration) throws InterruptedException {
    Producer producer =
        GrpcClientMain.started(() ->
            GrpcClientMain.PROVIDER
                .newProducerBuilder()
                .setClientConfiguration(configuration)
                .setTopics(MixedLoad.PLAIN, MixedLoad.DELAYED, MixedLoad.TRANSACTIONAL)
                // A retry could store a key twice.
                .setMaxAttempts(1)
                .setTransactionChecker(this::check)
                .build());
    List<Thread> lanes =
        List.of(
            run(producer, (it, random) -> sendOrdered(it, 0, random)),
            run(producer, (it, random) -> sendOrdered(it, 1, random)),
            run(producer, this::sendDelayed),
            run(producer, this::sendTransactional),
            run(producer, (it, _) -> contradict(it)));
    for (Thread lane : lanes) {
      lane.join();
    }
    journal.write(Event.QUIET, name);
  }

  private Thread run(Producer producer, Step step) {
    Random random = new Random();
    return Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            while (!quiet.await(random.nextInt(MAX_PAUSE_MS), TimeUnit.MILLISECONDS)) {
              attempt(producer, step, random);
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private void attempt(Producer producer, Step step, Random random) throws InterruptedException {
    try {
      step.send(producer, random);
    } catch (ClientException | StatusRuntimeException e) {
      // Expected while the server is down: the message was not acknowledged.
      journal.write(Event.FAILED, e.getClass().getSimpleName());
      quiet.await(50, TimeUnit.MILLISECONDS);
    }
  }

  private MessageBuilder message(String topic, String key) {
    journal.write(Event.ATTEMPTED, key);
    return GrpcClientMain.PROVIDER
        .newMessageBuilder()
        .setTopic(topic)
        .setKeys(key)
        .setBody(("body of " + key).getBytes(UTF_8));
  }

  private void sendOrdered(Producer producer, int lane, Random random) throws ClientException {
    String group = name + "." + lane + "." + random.nextInt(MESSAGE_GROUPS);
    String key = MessageOrderChecker.key(group, number.incrementAndGet());
    producer.send(message(MixedLoad.PLAIN, key).setMessageGroup(group).build());
    journal.write(Event.ORDERED, key);
  }

  private void sendDelayed(Producer producer, Random random) throws ClientException {
    String key = "d-" + name + "-" + number.incrementAndGet();
    long dueMs = System.currentTimeMillis() + 200 + random.nextInt(2000);
    producer.send(message(MixedLoad.DELAYED, key).setDeliveryTimestamp(dueMs).build());
    journal.write(Event.DELAYED, key);
  }

  /** Sends a transactional message, and leaves every fifth decision to a check-back. */
  private void sendTransactional(Producer producer, Random random) throws ClientException {
    String key = "t-" + name + "-" + number.incrementAndGet();
    Transaction transaction = begin(producer, key);
    if (random.nextInt(5) > 0) {
      end(transaction, commits(key));
    }
  }

  private Transaction begin(Producer producer, String key) throws ClientException {
    Transaction transaction = producer.beginTransaction();
    producer.send(message(MixedLoad.TRANSACTIONAL, key).build(), transaction);
    decide(key);
    return transaction;
  }

  private void decide(String key) {
    journal.write(commits(key) ? Event.COMMITTED : Event.ROLLED_BACK, key);
  }

  private static boolean commits(String key) {
    return Math.floorMod(key.hashCode(), 10) < 7;
  }

  private static void end(Transaction transaction, boolean commit) throws ClientException {
    if (commit) {
      transaction.commit();
    } else {
      transaction.rollback();
    }
  }

  private TransactionResolution check(MessageView message) {
    String key = message.getKeys().iterator().next();
    decide(key);
    return commits(key) ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK;
  }

  /**
   * Decides a transaction, and then sends the opposite decision, possibly to a restarted server.
   */
  private void contradict(Producer producer) throws ClientException, InterruptedException {
    String key = "t-liar-" + name + "-" + number.incrementAndGet();
    Transaction transaction = begin(producer, key);
    boolean decided = insist(transaction, commits(key));
    quiet.await(1, TimeUnit.SECONDS);
    boolean reversed = !decided || insist(transaction, !commits(key));
    journal.write(reversed ? Event.REVERSED : Event.UPHELD, key);
  }

  /** Repeats a decision until the server accepts it or rejects it permanently. */
  private boolean insist(Transaction transaction, boolean commit) throws InterruptedException {
    while (true) {
      try {
        end(transaction, commit);
        return true;
      } catch (ClientException | StatusRuntimeException e) {
        String answer = String.valueOf(e.getMessage());
        if (answer.contains(CONFLICT) || answer.contains(NOT_KNOWN)) {
          return false;
        }
        journal.write(Event.FAILED, e.getClass().getSimpleName());
        quiet.await(100, TimeUnit.MILLISECONDS);
      }
    }
  }
}
