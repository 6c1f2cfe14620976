package io.escrowmq.server.overview;

import static io.escrowmq.broker.recovery.RecoveryKind.BROKER_REWOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.recovery.RepairKind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RecoveryInspectionTest {

  @Test
  void messagesResentForOtherShardsDoNotMakeUpForThisShardsLoss() {
    assertThat(RecoveryInspection.isUrgent(withFourResentOf(10))).isTrue();
    assertThat(RecoveryInspection.isUrgent(withFourResentOf(4))).isFalse();
  }

  @Test
  void configurationChangesThatAnotherDatabaseHasKeptAreNotToBeRepeated() {
    assertThat(RecoveryInspection.adviceFor(withFourResentOf(4)))
        .containsOnlyOnce("configuration changes")
        .contains("configuration changes only if no other database");
  }

  private static RecoveryEvent withFourResentOf(long lostHere) {
    return new RecoveryEvent(
        List.of(new RecoveryReport(new RecoveryId("event"), BROKER_REWOUND, "", "", 1, 2, 3)),
        Map.of(RepairKind.MESSAGES_RESENT, 12L),
        lostHere,
        4,
        List.of(),
        0,
        0,
        new RecoveryEvent.Replays(Map.of(), Map.of(), 0, false),
        Optional.empty());
  }
}
