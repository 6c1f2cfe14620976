package io.escrowmq.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.BrokerFixture;
import io.escrowmq.broker.InitialStateRows;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MigrationReceiverTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final MigratedQueue START =
      new MigratedQueue(QUEUE, "b", 3, 0, 0, 0, MessageFingerprint.NONE);

  @AutoClose
  private final LinkSiteFixture fixture = new LinkSiteFixture("centre", BrokerSettings.DEFAULT);

  @BeforeEach
  void migrate() {
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(
                START.put(),
                InitialStateRows.topic(TopicConfig.of("t", 1)),
                InitialStateRows.group(GroupConfig.of("g", 1), 0))));
    fixture.restart();
  }

  private MigrationReceiver receiver() {
    return LinkEngine.of(fixture.broker).migrationReceiver();
  }

  private MigratedQueue copy(MigratedQueue from, String body, long next) {
    receiver()
        .store(
            from,
            List.of(SampleMessages.builder(from.source(), body).build()),
            next,
            BrokerFixture.ADDRESS);
    return receiver().reload(from);
  }

  @Test
  void aRepeatedPageIsStoredOnce() {
    copy(START, "a", 1);
    copy(START, "a", 1);
    assertThat(fixture.bodies("t")).containsExactly("a");
  }

  @Test
  void aCopiedOffsetNeverPassesALocalMessage() {
    MigratedQueue position = copy(START, "a", 1);
    fixture.send("t", "local");
    receiver().advanceOffset("g", copy(position, "b", 2), 2);
    receiver().advanceOffset("g", position, 0);
    fixture.restart();
    Mutation.Put expected = InitialStateRows.offset("g", QUEUE, 1);
    assertThat(fixture.storage.tables().get(expected.table(), expected.key()))
        .map(TableRow::value)
        .contains(expected.value());
  }

  @Test
  void deletedMessagesAreCountedAndEndTheAlignment() {
    MigratedQueue position = copy(copy(START, "a", 1), "e", 5);
    assertThat(position).isEqualTo(new MigratedQueue(QUEUE, "b", 3, 5, 1, 3, position.last()));
    assertThat(position.put().value().toString()).startsWith("010274000262060a0206");
  }

  @Test
  void theFirstMemberEndsTheCopyingOfOffsets() {
    assertThat(receiver().followsGroup("g", false)).isTrue();
    assertThat(receiver().followsGroup("g", true)).isFalse();
    fixture.restart();
    assertThat(receiver().followsGroup("g", false)).isFalse();
    assertThat(receiver().followsGroup("not-migrated", false)).isFalse();
  }

  @Test
  void aPositionOfAnEarlierReleaseTakesItsLastMessageFromTheCopy() {
    MessageFingerprint copied = copy(START, "a", 1).last();
    Bytes stored = Bytes.wrap(HexFormat.of().parseHex("01027400026206020200"));
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(new Mutation.Put(MigratedQueue.TABLE, START.put().key(), stored))));

    MigratedQueue position = receiver().reload(START);

    assertThat(position).isEqualTo(new MigratedQueue(QUEUE, "b", 3, 1, 1, 0, START.last()));
    assertThat(receiver().lastCopied(position)).isEqualTo(new MessageFingerprint(0, copied.hash()));
  }

  @Test
  void aTopicIsNewUnlessTheMigrationHasOmittedItOrItsGroup() {
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.builder()
                .addAll(List.copyOf(MigrationReceiver.omittedTopics(List.of("logs"))))
                .build()));

    assertThat(receiver().newTopicsAmong(List.of("logs", "refunds", "%DLQ%g", "%DLQ%omitted")))
        .containsExactly("refunds", "%DLQ%g");
  }

  @Test
  void afterAMigrationOfAnEarlierReleaseTheFirstCheckRecordsTheOmittedTopics() {
    assertThat(receiver().newTopicsAmong(List.of("logs"))).isEmpty();
    fixture.restart();

    assertThat(receiver().newTopicsAmong(List.of("logs", "refunds"))).containsExactly("refunds");
  }
}
