package io.escrowmq.broker.recovery;

import static io.escrowmq.broker.recovery.RecoveryKind.BROKER_REWOUND;
import static io.escrowmq.broker.recovery.RecoveryKind.SENDER_REWOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.CatalogCluster;
import io.escrowmq.broker.recovery.RecoveryEvent.State;
import io.escrowmq.broker.recovery.RecoveryEvents.ListedMessage;
import io.escrowmq.broker.recovery.UnresolvedMessage.Reason;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Mutation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RecoveryEventServiceTest {

  private final CatalogCluster cluster = new CatalogCluster(3);
  private final long backupMs = cluster.time().nowMs() - 30_000;

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void theReportsOfAllShardsAndClientsAreOneEvent() {
    for (int report = 0; report < 12; report++) {
      RecoveryLog log = log(report % 3);
      RecoveryId id =
          log.open(BROKER_REWOUND, "", "client " + report % 6, backupMs - report % 3, now());
      log.write(log.repaired(id, RepairKind.MESSAGES_RESENT, "batch", report < 6 ? 10 : 4));
      cluster.pass(Duration.ofMillis(1));
    }
    cluster.restore(1, cluster.backUp(1));

    assertThat(event().repaired()).isEqualTo(Map.of(RepairKind.MESSAGES_RESENT, 60L));
    assertThat(event().fromMs()).isEqualTo(backupMs - 2);
    assertThat(List.of(event().state(), event().loss()))
        .as("resent messages prove nothing about producers without an outbox")
        .containsExactly(State.DETECTED, RecoveryEvent.Loss.UNKNOWN);
    assertThat(log(1).events().reportedHere()).containsExactly(event());
    assertThat(event().reports())
        .hasSize(6)
        .allSatisfy(it -> assertThat(log(2).events().find(it.id().text())).contains(event()));
  }

  @Test
  void eachShardKnowsItsPartOfTheResentMessages() {
    for (int shard = 0; shard < 3; shard++) {
      RecoveryLog log = log(shard);
      RecoveryId id = log.open(BROKER_REWOUND, "", "relay", backupMs, now());
      log.write(log.repaired(id, RepairKind.MESSAGES_RESENT, "batch", 3 + shard));
    }

    assertThat(event().repaired()).isEqualTo(Map.of(RepairKind.MESSAGES_RESENT, 12L));
    assertThat(List.of(0, 1, 2))
        .map(shard -> log(shard).events().reportedHere().getFirst().resentHere())
        .containsExactly(3L, 4L, 5L);
  }

  @Test
  void anotherStoreALaterBackupAndARewindAfterTheClosureAreNewEvents() {
    RecoveryId first = list(0, "first");
    cluster.pass(Duration.ofMillis(2));
    log(1).open(SENDER_REWOUND, "shop", "first", backupMs, now());
    RecoveryId later = log(1).open(SENDER_REWOUND, "bank", "later", now() - 1, now());
    assertThat(log(0).events().list()).hasSize(3);

    log(0).events().close(first.text());
    log(0).events().close(later.text());
    list(2, "the same backup again");
    assertThat(log(0).events().list()).hasSize(4);
  }

  @Test
  void aShardKeepsReportingItsEventsWhileAnotherShardIsUnreadable() {
    list(0, "first", "a");
    List<RecoveryEvent> known = log(0).events().reportedHere();
    cluster.unreadable.add(1);

    assertThat(log(0).events().reportedHere()).hasSize(1).isEqualTo(known);
  }

  @Test
  void aMessageThatIsSentAgainLeavesTheList() {
    list(0, "first", "a", "b", "c", "d");
    assertThat(event().unresolvedMessages()).isEqualTo(4);

    sendAgain(0, Map.of("a", "hash", "new", "hash"));
    sendAgain(0, Map.of("b", "hash", "c", "other"));

    assertThat(log(0).awaitsMessages("bank")).isTrue();
    assertThat(event().unresolvedMessages()).isEqualTo(2);
    assertThat(messages(1))
        .containsExactly(
            new ListedMessage(0, message("c").withReason(Reason.CONTENT_DIFFERS)),
            new ListedMessage(0, message("d")));

    list(2, "second", "b");
    assertThat(messages(9))
        .as("lost for a second time")
        .contains(new ListedMessage(2, message("b")));
  }

  @Test
  void pagesHaveEachMessageOnce() {
    List<String> ids =
        IntStream.range(0, 5_000)
            .mapToObj(it -> it % 500 == 0 ? "款".repeat(400) + it : "m" + it)
            .toList();
    list(0, "first", ids.subList(0, 4_500).toArray(String[]::new));
    list(1, "second", ids.subList(4_000, 5_000).toArray(String[]::new));

    assertThat(event().unresolvedMessages()).isEqualTo(5_000);
    assertThat(messages(499).stream().map(it -> it.message().messageId()).sorted().toList())
        .isEqualTo(ids.stream().sorted().toList());
  }

  @Test
  void aFurtherLossReopensAClosedEvent() {
    RecoveryId id = list(1, "first", "a");
    assertThat(log(0).events().close(id.text())).map(RecoveryEvent::state).contains(State.CLOSED);
    list(1, "first", "a");
    assertThat(event().state()).isEqualTo(State.CLOSED);

    list(2, "first", "b");
    assertThat(event().state()).isEqualTo(State.NEEDS_ATTENTION);
    log(0).events().close(id.text());
    log(1).write(log(1).unrepaired(id, new UnrepairedPeriod("bank", 0, now(), "no kept batches")));
    assertThat(event().state()).isEqualTo(State.NEEDS_ATTENTION);
  }

  @Test
  void anEventThatNeedsAPersonExpiresOnlyAfterItsClosure() {
    RecoveryId id = list(2, "first", "a", "b");
    sendAgain(2, Map.of("a", "hash"));
    IntStream.range(0, 3).forEach(it -> log(it).events().deleteSettledBefore(Long.MAX_VALUE));
    assertThat(event().unresolvedMessages()).isEqualTo(1);

    cluster.pass(Duration.ofMillis(5));
    log(0).events().close(id.text());
    log(2).events().deleteSettledBefore(now());
    assertThat(event().state()).isEqualTo(State.CLOSED);

    for (int pass = 0; pass < 6; pass++) {
      log(pass % 3).events().deleteSettledBefore(now() + 1);
      assertThat(log(0).events().list()).allMatch(it -> it.state() == State.CLOSED);
    }
    IntStream.range(0, 3)
        .forEach(shard ->
            assertThat(cluster.storage(shard).tables().names())
                .noneMatch(it -> it.startsWith("recovery-")));
  }

  @Test
  void anUnreadableShardFailsTheListInsteadOfShorteningIt() {
    RecoveryId id = list(1, "first", "a");
    cluster.unreadable.add(1);

    assertThatThrownBy(() -> log(0).events().messages(id.text(), "", 9))
        .isInstanceOf(BrokerException.class);
    assertThat(log(0).events().reportedHere()).isEmpty();
  }

  @Test
  void aFullLogStillListsMessages() {
    log(0)
        .write(
            IntStream.range(0, RecoveryLog.MAX_REPORTS)
                .<Mutation>mapToObj(it ->
                    RecoveryRows.put(
                        new RecoveryReport(
                            RecoveryId.of(BROKER_REWOUND, "", "r" + it),
                            BROKER_REWOUND,
                            "",
                            "",
                            0,
                            now(),
                            now())))
                .toList());
    cluster.stop(0);
    cluster.start(0);

    list(0, "first", "a");
    assertThat(log(0).events().find(list(0, "second", "b").text()))
        .map(RecoveryEvent::unresolvedMessages)
        .contains(2L);
    assertThat(log(0).reports()).hasSize(RecoveryLog.MAX_REPORTS + 1);
  }

  private RecoveryId list(int shard, String occurrence, String... messageIds) {
    RecoveryId id = log(shard).open(SENDER_REWOUND, "bank", occurrence, backupMs, now());
    log(shard).write(log(shard).unresolved(id, Stream.of(messageIds).map(this::message).toList()));
    return id;
  }

  private void sendAgain(int shard, Map<String, String> hashes) {
    log(shard).write(log(shard).sentAgain("bank", hashes));
  }

  private UnresolvedMessage message(String id) {
    return new UnresolvedMessage(
        id, "transfers", "key", 1, 7, backupMs, "hash", Reason.NO_TRANSACTION);
  }

  private List<ListedMessage> messages(int pageSize) {
    List<ListedMessage> all = new ArrayList<>();
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      var page = log(0).events().messages(event().id(), after.get(), pageSize);
      all.addAll(page.messages());
      after = page.next();
    }
    return all;
  }

  private RecoveryEvent event() {
    return assertThat(log(0).events().list()).singleElement().actual();
  }

  private RecoveryLog log(int shard) {
    return cluster.broker(shard).recovery();
  }

  private long now() {
    return cluster.time().nowMs();
  }
}
