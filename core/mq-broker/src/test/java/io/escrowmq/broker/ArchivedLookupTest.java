package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.ManualSends;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.tx.audit.AuditTrail;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The broker's own look-ups have the same result after their messages have left the log. */
final class ArchivedLookupTest {
  @AutoClose
  private final RestorableBroker site =
      new RestorableBroker("centre", BrokerSettings.DEFAULT, "orders");

  private final FakeArchiveStorage archive = new FakeArchiveStorage(site.storage);

  @BeforeEach
  void startWithArchive() {
    site.startOn(archive);
  }

  private SentOnce sendOnce(String body) {
    return BrokerFixture.get(
        site.broker.sending().sendOnce(Requests.to("orders").body(body).build(), SendKey.of("k")));
  }

  @Test
  void aRepeatedSendIsComparedWithTheArchivedMessage() {
    sendOnce("first");
    SentOnce repeated = sendOnce("first");
    archive.archivedBelow.put("orders", 1L);
    assertThat(sendOnce("first")).isEqualTo(repeated);
    assertThat(sendOnce("other")).isInstanceOf(SentOnce.OtherMessage.class);
    archive.outage = true;
    assertThat(BrokerFixture.codeOf(() -> sendOnce("first")))
        .isEqualTo(ErrorCode.STORE_UNAVAILABLE);
  }

  @Test
  void aRepeatedImportSkipsTheLinesThatCompactionHasRemoved() {
    site.topic("rates", 1, Map.of("cleanup.policy", "COMPACTION"));
    List<SendRequest> lines =
        Stream.of("1", "2", "3")
            .map(it -> Requests.to("rates").property("KEYS", "a").body(it).build())
            .toList();
    ManualSends manual = site.broker.sending().manual();
    manual.sendAll(lines.subList(0, 2), SendKey.of("file"));
    site.scheduler.advance(Duration.ofMinutes(15));
    assertThat(site.broker.offsets().look(new QueueId("rates", 0), 0, 9)).hasSize(1);
    assertThat(manual.sendAll(lines, SendKey.of("file")))
        .isEqualTo(new ManualSends.Result(3, 2, 0, Optional.empty()));
  }

  @Test
  void aTransactionKeepsItsArchivedEvents() {
    TransactionDesk transactions = site.broker.operations().transactionAdmin();
    TransactionDesk.Query byKey =
        new TransactionDesk.Query(
            Set.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.of("K"),
            0,
            10,
            Optional.empty());
    site.send(Requests.to("orders").key("K").property("TRAN_MSG", "true").body("b"));
    String handle = transactions.list(byKey).entries().getFirst().handle();
    transactions.decide(handle, TransactionEntry.Decision.COMMIT, "ann", "booked");
    TransactionDesk.Page listed = transactions.list(byKey);
    TransactionDesk.Details details = transactions.find(handle).orElseThrow();
    assertThat(details.events()).isNotEmpty();

    archive.archivedBelow.put(AuditTrail.QUEUE.topic(), Long.MAX_VALUE);
    assertThat(transactions.list(byKey)).isEqualTo(listed);
    assertThat(transactions.find(handle)).contains(details);

    archive.outage = true;
    assertThat(transactions.find(handle).orElseThrow().complete()).isFalse();
    assertThatThrownBy(() -> transactions.list(byKey)).hasMessageContaining("the bucket is away");
  }

  @Test
  void aMessageInABlockKeepsItsOriginalPosition() {
    site.topic("rates", 1, Map.of("cleanup.policy", "COMPACTION"));
    List<Long> positions = new ArrayList<>();
    for (String key : List.of("a", "b")) {
      positions.addAll(site.send(Requests.to("rates").property("KEYS", key).body("1")).positions());
      site.scheduler.advance(Duration.ofMinutes(15));
    }
    assertThat(site.broker.offsets().look(new QueueId("rates", 0), 0, 9))
        .allMatch(it -> BlockQueue.isBlockPosition(it.position()))
        .map(Message::originalPosition)
        .isEqualTo(positions);
  }

  @Test
  void aReplayLeavesTheDeadLetterOfACompactedMessageOpen() {
    QueueId queue = new QueueId("rates", 0);
    site.topic("rates", 1, Map.of("cleanup.policy", "COMPACTION"));
    site.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 0));
    long position =
        site.send(Requests.to("rates").property("KEYS", "a").body("old")).positions().getFirst();
    BrokerFixture.get(
        site.broker
            .sending()
            .sendBack(new SendBackRequest("g", position, "", -1, OptionalInt.empty())));
    site.send(Requests.to("rates").property("KEYS", "a").body("new"));
    site.scheduler.advance(Duration.ofMinutes(15));
    archive.archivedBelow.put("rates", 2L);

    site.broker.operations().groups().progress().move("g", Map.of(queue, 0L));

    assertThat(
            site.broker
                .operations()
                .messageAdmin()
                .deadLetters()
                .resends(new QueueId("%DLQ%g", 0), List.of(0L)))
        .isEmpty();
  }

  @Test
  void aResetFindsTheArchivedOriginalOfARetryThatAClientHasSent() {
    site.topic("mails", 1);
    site.topic("%RETRY%g", 1);
    site.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 2));
    site.send(Requests.to("mails").key("K").body("m"));
    site.send(Requests.to("%RETRY%g").key("K").property("RETRY_TOPIC", "mails").body("m"));
    Map<QueueId, Long> end = Map.of(new QueueId("mails", 0), 1L);
    end.forEach((queue, offset) -> site.broker.offsets().commit("g", queue, offset));
    archive.archivedBelow.put("mails", 1L);
    GroupAdmin groups = BrokerAdmin.of(site.broker).groups();

    assertThat(groups.previewReset("g", end).getFirst().skipped()).isEqualTo(1);
    archive.outage = true;
    assertThat(groups.previewReset("g", end).getFirst().skipped()).isZero();
  }

  @Test
  void aMessageWithAnArchivedDeadLetterIsNeverReportedAsConsumed() {
    QueueId queue = new QueueId("mails", 0);
    site.topic("mails", 1);
    site.send(Requests.to("mails").body("m"));
    site.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 0));
    Message message = site.broker.offsets().look(queue, 0, 1).getFirst();
    BrokerFixture.get(
        site.broker
            .sending()
            .sendBack(new SendBackRequest("g", message.position(), "", -1, OptionalInt.empty())));
    site.broker.offsets().commit("g", queue, 1);
    MessageDesk messages = site.broker.operations().messageAdmin();

    archive.archivedBelow.put("%DLQ%g", 1L);
    assertThat(messages.courses(message).getFirst().state()).isEqualTo(MessageDesk.State.DEAD);
    archive.outage = true;
    assertThat(messages.courses(message).getFirst().state()).isEqualTo(MessageDesk.State.UNKNOWN);
  }
}
