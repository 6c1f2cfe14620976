package io.escrowmq.simulation.model;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class GroupModelTest {
  private final TopicModel topic =
      new TopicModel(
          "prices", "", TopicSettings.of(1, new CleanupRules(true, 0, false)), Duration.ZERO);
  private final GroupModel group =
      new GroupModel(
          new GroupSpec("g", "prices", GroupSpec.Mode.POP, GroupSpec.Filter.UNFILTERED, false),
          topic,
          Duration.ZERO);

  @Test
  void onlyTheForcedResendOfACompactedMessageMayArrive() {
    StoredMessage old = keepOnly(0, 0);
    DeadLetter letter = new DeadLetter(old, 0, 0, false);
    group.resend(letter, false, 0);
    group.resend(letter, true, 0);
    long nowMs = 2 * CleanupRules.COMPACTION_LAG.toMillis();
    keepOnly(1, nowMs);

    group.acknowledge(group.deliver(old.sent(), OptionalLong.empty(), 0, nowMs, nowMs + 1));

    assertThatThrownBy(() -> group.deliver(old.sent(), OptionalLong.empty(), 0, nowMs, nowMs + 1))
        .hasMessageContaining("received the superseded");
  }

  @Test
  void aPowerCutDoesNotExcuseADeadLetterDuringTheLastAttempt() {
    group.start();
    group.setMaxRetries(1);
    SentMessage sent = keepOnly(0, 0).sent();
    group.deliver(sent, OptionalLong.of(0), 0, 0, 10);
    group.deliver(sent, OptionalLong.of(0), 1, 10, 20);
    group.onPowerCut();

    assertThatThrownBy(() -> group.onDeadLetter(sent, 0, 11))
        .hasMessageContaining("has not given up");
  }

  private StoredMessage keepOnly(int id, long nowMs) {
    SentMessage sent =
        new SentMessage(id, new Draft("prices", "a", "X", Draft.Body.SMALL), "", 0, nowMs);
    StoredMessage stored = new StoredMessage(sent, "a", 0, id, nowMs);
    topic.expect(sent);
    group.apply(topic.reconcile(List.of(stored), _ -> false, _ -> false, nowMs), nowMs);
    return stored;
  }
}
