package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.GroupDefaults;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** The precedence between the settings of a subscription and those of its group. */
final class GroupDefaultsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final GroupDefaults ORDERED =
      new GroupDefaults(true, OptionalInt.of(3), List.of(MINUTE));
  private static final Listening PLAIN = Listening.to("orders", "billing");

  @Test
  void aSubscriptionThatStatesNothingFollowsItsGroup() {
    Listening effective = PLAIN.withDefaults(ORDERED);
    assertThat(effective.isOrdered()).isTrue();
    assertThat(effective.backoffAfter(2)).contains(MINUTE);
    assertThat(effective.failurePolicy().attempts()).hasValue(3);
  }

  @Test
  void theOrderOfAGroupDoesNotShortenTheDefaultBackoffs() {
    GroupDefaults group = new GroupDefaults(true, OptionalInt.of(17), List.of());
    assertThat(PLAIN.withDefaults(group).backoffAfter(16)).contains(Duration.ofHours(2));
    assertThat(PLAIN.ordered().withDefaults(group).backoffAfter(16)).isEmpty();
  }

  @Test
  void statedSettingsStay() {
    Listening effective = PLAIN.attempts(9).retryAfter(Duration.ofSeconds(2)).withDefaults(ORDERED);
    assertThat(effective.backoffAfter(1)).contains(Duration.ofSeconds(2));
    assertThat(effective.failurePolicy().attempts()).hasValue(9);
    assertThat(PLAIN.ordered().withDefaults(ORDERED).failurePolicy().attempts()).isEmpty();
    assertThat(PLAIN.broadcast().withDefaults(ORDERED).isOrdered()).isFalse();
  }
}
