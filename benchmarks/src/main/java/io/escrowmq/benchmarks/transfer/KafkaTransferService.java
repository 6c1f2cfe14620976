package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.transfer.HandWrittenTables.Delivery;
import io.escrowmq.benchmarks.transfer.shared.PeerBroker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/** A hand-written outbox and inbox around Kafka. Each partition has a consumer thread. */
final class KafkaTransferService implements TransferService {

  private static final JsonMapper JSON = new JsonMapper();

  private final BankLedger ledger;
  private final HandWrittenTables tables;
  private final HandWrittenRelay relay;
  private final List<Thread> consumers;
  private volatile boolean closed;
  private volatile @Nullable Exception failure;

  /**
   * Creates the topic, and starts the threads.
   *
   * @param batchCredits whether the messages of one poll share a transaction
   */
  KafkaTransferService(
      String topic,
      BankLedger ledger,
      HandWrittenTables tables,
      PeerBroker kafka,
      int partitions,
      Duration pollInterval,
      boolean batchCredits)
      throws Exception {
    this.ledger = ledger;
    this.tables = tables;
    kafka.createTopic(topic, partitions);
    this.relay = new HandWrittenRelay(tables, pollInterval, bodies -> kafka.send(topic, bodies));
    Consumer<List<byte[]>> handler = batchCredits ? this::creditTogether : this::creditEach;
    this.consumers =
        IntStream.range(0, partitions)
            .mapToObj(partition ->
                start(topic, () -> kafka.consume(topic, partition, handler, () -> closed)))
            .toList();
  }

  private Thread start(String name, Runnable work) {
    return Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          try {
            work.run();
          } catch (RuntimeException e) {
            failure = e;
          }
        });
  }

  @Override
  public void pay(BankTransfer transfer) {
    if (failure != null) {
      throw new IllegalStateException("a consumer failed", failure);
    }
    ledger.debit(
        transfer, () -> tables.insertMessage(transfer, JSON.writeValueAsBytes(transfer), Map.of()));
    relay.wake();
  }

  private void creditEach(List<byte[]> bodies) {
    bodies.forEach(body -> creditTogether(List.of(body)));
  }

  private void creditTogether(List<byte[]> bodies) {
    tables.credit(
        bodies.stream()
            .map(body -> new Delivery(JSON.readValue(body, BankTransfer.class), body))
            .toList());
  }

  @Override
  public void close() throws InterruptedException {
    closed = true;
    relay.close();
    for (Thread consumer : consumers) {
      consumer.join();
    }
  }
}
