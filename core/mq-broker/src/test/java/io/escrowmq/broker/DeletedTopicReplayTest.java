package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restored consumer's event reports the messages that a topic's deletion keeps from it. */
final class DeletedTopicReplayTest extends QuarantineFixture {

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aDeletedTopicIsReportedIfItWasReadAfterTheBackup(boolean afterBackup, boolean keeps) {
    keepUnfinished(keeps);
    Backup early = receiver.backUp();
    fixture.topic("fees", 1);
    fixture.send("fees", "f");
    fixture.broker.offsets().commit(GROUP, new QueueId("fees", 0), 1);
    fixture.broker.topics().delete("fees");
    bank.send("a1");
    pass(2);
    Backup late = receiver.backUp();

    receiver.restore(afterBackup ? early : late);

    assertThat(event().unrepaired())
        .hasSize(afterBackup ? 1 : 0)
        .allMatch(it -> it.reason().contains("no longer reads all queues of topic fees"));
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aDeletionEndsAReplayAndReportsItsRest(boolean unfinished, boolean keeps) {
    keepUnfinished(keeps);
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(2);
    receiver.restore(backup);
    if (!unfinished) {
      pass(20);
      assertThat(receiver.credits).containsExactly("a1");
    }

    fixture.broker.topics().delete(QUEUE.topic());
    fixture.restart();
    fixture.pass(Duration.ofSeconds(2));

    assertThat(event().replays().running()).isFalse();
    assertThat(event().unrepaired())
        .hasSize(unfinished ? 1 : 0)
        .allMatch(it -> it.reason().contains("Topic transfers was deleted before"));
  }

  private RecoveryEvent event() {
    return event(RecoveryKind.RECEIVER_REWOUND);
  }

  private void keepUnfinished(boolean keeps) {
    var attributes = Map.of(GroupRetentionPolicy.KEEP_UNFINISHED, String.valueOf(keeps));
    GroupConfig group = GroupConfig.of(GROUP, 16).withAttributes(attributes);
    fixture.broker.operations().groups().createOrUpdate(group);
  }
}
