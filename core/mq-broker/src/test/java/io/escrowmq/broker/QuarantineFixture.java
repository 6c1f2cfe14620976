package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * A receiver with checkpoints and its two senders, on a manual clock. A message's id and body are
 * its ordering key and a number.
 */
abstract class QuarantineFixture {
  static final String GROUP = "credits";
  static final QueueId QUEUE = new QueueId("transfers", 0);
  static final long KEEP_MS = Duration.ofDays(1).toMillis();

  final BrokerFixture fixture = BrokerFixture.withDefaults();
  Supplier<MessageBroker> broker = () -> fixture.broker;
  final Sender bank = new Sender("bank");
  final Sender shop = new Sender("shop");
  final Receiver receiver = new Receiver();

  enum Mode {
    PULL,
    POP
  }

  /** The relay of one table. */
  final class Sender {
    final String origin;
    OutboxLease lease;
    long keepMs = KEEP_MS;
    long sequence;
    boolean running;

    Sender(String origin) {
      this.origin = origin;
      this.lease = new OutboxLease(origin, 1, "a");
    }

    void start(String source) {
      lease = new OutboxLease(source, lease.epoch() + 1, "a");
      sequence = get(broker.get().outboxes().claim(lease)).sequence();
      running = true;
      reconcile(List.of());
    }

    /** Starts on a backup that knows the batches up to a sequence. */
    void startRestored(long known) {
      String former = lease.source();
      start(former + "-restored");
      reconcile(
          List.of(
              new OutboxReconciliation.Loss(
                  OutboxReconciliation.Kind.SENDER, former, known, 1, 2, 0)));
    }

    void reconcile(List<OutboxReconciliation.Loss> losses) {
      get(
          broker
              .get()
              .outboxes()
              .reconcile(
                  lease, new OutboxReconciliation(sequence, origin, keepMs, List.of(), losses)));
    }

    /** Returns the batch's sequence. */
    long send(String... ids) {
      List<SendRequest> messages = Stream.of(ids).map(id -> message(id).build()).toList();
      assertThat(
              get(
                  broker
                      .get()
                      .outboxes()
                      .append(new OutboxBatch(lease, sequence, Bytes.utf8(ids[0]), messages))))
          .isInstanceOf(OutboxAppendResult.Stored.class);
      return sequence++;
    }
  }

  record Backup(InboxCheckpoint checkpoint, List<String> credits) {}

  /** A listener whose list of credits is also its inbox. */
  final class Receiver {
    final FakeConnection connection = new FakeConnection("listener");
    final List<String> credits = new ArrayList<>();
    final List<String> deliveries = new ArrayList<>();
    InboxCheckpoint checkpoint = new InboxCheckpoint(0, 0, 0, "");
    Mode mode = Mode.PULL;
    boolean running = true;

    void checkpoint(CheckpointRequest.Action action) {
      CheckpointResponse response =
          broker
              .get()
              .offsets()
              .checkpoint(
                  new CheckpointRequest(
                      GROUP,
                      Set.of(QUEUE.topic()),
                      "broker-a",
                      "",
                      "db",
                      "one",
                      action,
                      checkpoint,
                      false,
                      0,
                      "",
                      CheckpointRequest.NO_REBUILDS));
      assertThat(response.status()).isEqualTo(CheckpointResponse.Status.ACCEPTED);
      if (response.next().isPresent()) {
        checkpoint = response.next().get();
        checkpoint(CheckpointRequest.Action.POLL);
      }
    }

    Backup backUp() {
      checkpoint(CheckpointRequest.Action.WRITE);
      Backup backup = new Backup(checkpoint, List.copyOf(credits));
      checkpoint(CheckpointRequest.Action.WRITE);
      return backup;
    }

    void restore(Backup backup) {
      checkpoint = backup.checkpoint();
      credits.retainAll(backup.credits());
      deliveries.clear();
      checkpoint(CheckpointRequest.Action.RETURN);
    }

    void consume() {
      if (mode == Mode.POP) {
        PopFixture consumer = new PopFixture(fixture, GROUP, QUEUE.topic());
        List<PopFixture.Got> got = consumer.pop(32, 60_000);
        PopFixture.bodies(got).forEach(this::credit);
        if (!got.isEmpty()) {
          consumer.ackAll(got);
        }
        return;
      }
      try (PullAnswer answer =
          pull(broker.get().offsets().committed(GROUP, QUEUE, false).orElse(0))) {
        answer.messages().forEach(it -> credit(SampleMessages.textOf(it)));
        broker.get().offsets().commit(GROUP, QUEUE, answer.nextOffset());
      }
    }

    PullAnswer pull(long offset) {
      return get(
          broker
              .get()
              .consuming()
              .pull(BrokerFixture.pull(connection, QUEUE, offset, 0, "*", GROUP)));
    }

    void credit(String id) {
      deliveries.add(id);
      if (!credits.contains(id)) {
        credits.add(id);
      }
    }
  }

  @BeforeEach
  void start() {
    fixture.topic(QUEUE.topic(), 1);
    bank.start("bank");
    shop.start("shop");
    receiver.checkpoint(CheckpointRequest.Action.WRITE);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  List<String> summary() {
    return events().list().stream()
        .map(it ->
            "%s %s %s listed=%s held=%s"
                .formatted(it.kind(), it.state(), it.loss(), it.unresolvedMessages(), it.held()))
        .toList();
  }

  /** Lets the sender lose messages that the group has not read. */
  void holdLostDebits(String... ids) {
    bank.send(ids);
    bank.startRestored(0);
    pass(18);
  }

  static QuarantineDecision decision(Action action, long expected, String... ids) {
    return new QuarantineDecision(
        action, Optional.empty(), Optional.of(GROUP), Set.of(ids), OptionalLong.of(expected));
  }

  static Requests message(String id) {
    return Requests.to(QUEUE.topic())
        .queue(0)
        .body(id)
        .key(id)
        .property(PropertyNames.ORDERING_KEY, id.substring(0, 1));
  }

  void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      fixture.pass(Duration.ofSeconds(1));
      Stream.of(bank, shop).filter(it -> it.running).forEach(it -> it.reconcile(List.of()));
      if (receiver.running) {
        receiver.consume();
      }
    }
  }

  RecoveryEvents events() {
    return BrokerAdmin.of(broker.get()).recovery();
  }

  RecoveryEvent event(RecoveryKind kind) {
    return assertThat(events().list()).filteredOn(it -> it.kind() == kind).singleElement().actual();
  }

  Map<String, Reason> held(RecoveryKind kind) {
    Map<String, Reason> held = new HashMap<>();
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      RecoveryEvents.HoldPage page = events().held(event(kind).id(), cursor.get(), 500);
      page.messages()
          .forEach(
              it -> assertThat(held.put(it.message().messageId(), it.message().reason())).isNull());
      cursor = page.next();
    }
    assertThat(event(kind).heldMessages()).isEqualTo(held.size());
    return held;
  }
}
