package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.exception.RemotingException;

/**
 * Sends ordered messages, one at a time to one queue of each broker, and batches. Records the
 * acknowledgements in the ledger; an offset that decreases is a violation.
 */
final class SequenceLoad implements AutoCloseable {

  private static final int PAUSE_MS = 150;
  private static final int BATCH = 5;

  private final Ledger ledger;
  private final DefaultMQProducer producer = new DefaultMQProducer("crash-sequences");
  private final CountDownLatch stop = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong number = new AtomicLong();
  private final Map<MessageQueue, Long> last = new HashMap<>();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();

  SequenceLoad(String nameServers, Ledger ledger) throws MQClientException {
    this.ledger = ledger;
    producer.setNamesrvAddr(nameServers);
    producer.setInstanceName("sequences-" + System.nanoTime());
    producer.setSendMsgTimeout(2_000);
    producer.setRetryTimesWhenSendFailed(0);
    producer.setPollNameServerInterval(1_000);
    producer.start();
  }

  private interface Step {
    void send()
        throws MQClientException, RemotingException, MQBrokerException, InterruptedException;
  }

  void start() {
    for (int shard = 0; shard < Machines.COUNT; shard++) {
      MessageQueue queue = new MessageQueue(MixedLoad.PLAIN, "escrowmq-" + shard, 0);
      run("ordered-" + shard, () -> sendOrdered(queue));
    }
    run("batches", this::sendBatch);
  }

  private void run(String name, Step step) {
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .start(() -> {
              try {
                while (!stop.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
                  attempt(step);
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            }));
  }

  private static void attempt(Step step) throws InterruptedException {
    try {
      step.send();
    } catch (MQClientException | RemotingException | MQBrokerException e) {
      // Expected while the broker is down. The message counts as unacknowledged.
    }
  }

  private Message message(String kind) {
    String key = kind + "-" + number.incrementAndGet();
    ledger.attempted.put(key, true);
    return new Message(MixedLoad.PLAIN, "tag", key, ("body of " + key).getBytes(UTF_8));
  }

  private void sendOrdered(MessageQueue queue)
      throws MQClientException, RemotingException, MQBrokerException, InterruptedException {
    Message message = message("o" + queue.getBrokerName());
    SendResult result = producer.send(message, queue);
    if (result.getSendStatus() == SendStatus.SEND_OK) {
      long offset = result.getQueueOffset();
      ledger.plainAcknowledged.put(
          message.getKeys(),
          new Ledger.Address(MixedLoad.PLAIN, queue.getBrokerName(), queue.getQueueId(), offset));
      synchronized (last) {
        Long before = last.put(queue, offset);
        if (before != null && before >= offset) {
          violations.add("reversed: " + message.getKeys() + " at " + offset + " after " + before);
        }
      }
    }
  }

  private void sendBatch()
      throws MQClientException, RemotingException, MQBrokerException, InterruptedException {
    List<Message> batch = new ArrayList<>();
    for (int i = 0; i < BATCH; i++) {
      batch.add(message("b"));
    }
    if (producer.send(batch).getSendStatus() == SendStatus.SEND_OK) {
      batch.forEach(message -> ledger.orderedAcknowledged.add(message.getKeys()));
    }
  }

  void stopSending() throws InterruptedException {
    stop.countDown();
    for (Thread thread : threads) {
      thread.join(TimeUnit.SECONDS.toMillis(30));
    }
  }

  List<String> violations() {
    return List.copyOf(violations);
  }

  @Override
  public void close() {
    stop.countDown();
    Shutdown.start(producer::shutdown);
  }
}
