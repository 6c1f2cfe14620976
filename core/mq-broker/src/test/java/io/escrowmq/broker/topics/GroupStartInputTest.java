package io.escrowmq.broker.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** A group's start is stored in the one form that every release reads. */
final class GroupStartInputTest {

  @Test
  void aTimeIsStoredInIso8601() {
    assertThat(GroupStartPosition.attributeOf("2026-03-28 09:30:00+01"))
        .isEqualTo("2026-03-28T08:30:00Z");
    assertThat(GroupStartPosition.attributeOf("earliest")).isEqualTo("earliest");
    assertThatThrownBy(() -> GroupStartPosition.attributeOf("2026-03-28 09:30:00"))
        .hasMessageContaining("no time zone");
  }
}
