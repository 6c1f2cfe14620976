package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.streams.CountingCluster.Counting;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application's totals on two shards equal a recount of its restored sender's database. */
final class RestoredSenderStreamsIT {
  private static final String ORIGIN = "ledger";

  /** The rows of the sender's database. */
  private final List<Entry> ledger = new ArrayList<>();

  private CountingCluster cluster;
  private Counting counting;
  private List<Relay> relays;
  private int ids;

  private record Entry(int id, String body) {}

  /** The sender's source at one shard. */
  private final class Relay {
    final RestorableShard shard;
    OutboxLease lease;
    long sequence;
    long backedUp;

    Relay(RestorableShard shard) {
      this.shard = shard;
      start(ORIGIN, List.of());
    }

    OutboxServices outboxes() {
      return shard.broker().outboxes();
    }

    void start(String source, List<OutboxReconciliation.Loss> losses) {
      lease = new OutboxLease(source, 1, "relay");
      sequence = outboxes().claim(lease).toCompletableFuture().join().sequence();
      long keepMs = Duration.ofDays(1).toMillis();
      outboxes()
          .reconcile(lease, new OutboxReconciliation(sequence, ORIGIN, keepMs, List.of(), losses))
          .toCompletableFuture()
          .join();
    }

    void restore() {
      start(
          "restored",
          List.of(
              new OutboxReconciliation.Loss(
                  OutboxReconciliation.Kind.SENDER, ORIGIN, backedUp, 1, 2, 0)));
    }

    void send(Entry entry) {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
      String id = "entry-" + entry.id();
      SendRequest message =
          new SendRequestBuilder("in")
              .sender("producers", "", address, cluster.time.nowMs())
              .queue(entry.id() / 2 % RestorableShard.QUEUES)
              .contents(
                  MessageProperties.append("", MessageProperties.UNIQUE_KEY, id),
                  ByteBuffer.wrap(entry.body().getBytes(UTF_8)))
              .build();
      outboxes()
          .append(new OutboxBatch(lease, sequence++, Bytes.utf8(id), List.of(message)))
          .toCompletableFuture()
          .join();
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void startWithBackup(Counting wanted) {
    counting = wanted;
    cluster = new CountingCluster(counting);
    relays = cluster.shards.stream().map(Relay::new).toList();
    cluster.start();
    book();
    settle();
    relays.forEach(it -> it.backedUp = it.sequence - 1);
  }

  private List<Entry> book() {
    List<Entry> entries = new ArrayList<>();
    for (int key = 0; key < CountingCluster.KEYS; key++) {
      entries.add(new Entry(ids++, "k" + key + " " + cluster.time.nowMs() / 1_000 * 1_000));
    }
    entries.forEach(this::book);
    return entries;
  }

  private void book(Entry entry) {
    ledger.add(entry);
    relays.get(entry.id() % 2).send(entry);
  }

  private void restoreWithout(List<Entry> lost) {
    ledger.removeAll(lost);
    relays.forEach(Relay::restore);
  }

  /** Runs the application for longer than the brokers need to list a loss. */
  private void settle() {
    for (int round = 0; round < 7; round++) {
      for (Relay relay : relays) {
        relay.outboxes().report(relay.lease, OutboxReport.NONE).toCompletableFuture().join();
        relay.shard.runDueTimers();
      }
      cluster.settle();
    }
  }

  private void assertTotalsEqualTheLedger() {
    Map<String, Long> recount = new TreeMap<>();
    for (Entry entry : ledger) {
      String key = counting == Counting.TOTALS ? entry.body().split(" ", 2)[0] : entry.body();
      recount.merge(key, 1L, Long::sum);
    }
    assertThat(cluster.counts()).isEqualTo(recount);
    assertThat(cluster.stops()).isEmpty();
  }

  private void discardQuarantinedMessages() {
    for (RestorableShard shard : cluster.shards) {
      RecoveryEvents events = BrokerAdmin.of(shard.broker()).recovery();
      for (RecoveryEvent event : events.list()) {
        events.decide(event.id(), QuarantineDecision.all(QuarantineDecision.Action.DISCARD));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aReplayedPeriodCountsOnceAndLeavesNoLag(Counting wanted) {
    startWithBackup(wanted);
    List<Entry> replayed = book();
    settle();

    restoreWithout(replayed);
    book();
    replayed.forEach(this::book);
    settle();

    assertTotalsEqualTheLedger();
    for (RestorableShard shard : cluster.shards) {
      assertThat(shard.broker().operations().streamAdmin().list())
          .allSatisfy(it -> assertThat(it.backlogs()).isEmpty());
    }
  }

  @ParameterizedTest
  @EnumSource
  void aStoppedApplicationCountsNoLostPayment(Counting wanted) {
    startWithBackup(wanted);
    cluster.stop();
    List<Entry> lost = book();
    restoreWithout(lost);
    book(lost.getFirst());
    book();
    cluster.start();
    settle();

    discardQuarantinedMessages();
    settle();

    assertTotalsEqualTheLedger();
  }
}
