package io.escrowmq.crash;

import static io.escrowmq.crash.MessageOrderChecker.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which sequences the campaign reports as out of order. */
@Tag("campaign")
final class MessageGroupsIT {

  private static final String A1 = key("a", 1);
  private static final String A2 = key("a", 2);
  private static final String A3 = key("a", 3);
  private static final String B1 = key("b", 1);

  private static MessageOrderChecker stored(String... keys) {
    return new MessageOrderChecker(Map.of("q", List.of(keys)), Set.of(A1, A3, B1));
  }

  @Test
  void whatComesAgainIsInOrder() {
    MessageOrderChecker groups = stored(A1, B1, A2, A3);
    assertThat(groups.consumed(List.of(A1, A2, B1, A1, A2))).containsExactly(A3);
    assertThat(groups.violations()).isEmpty();
  }

  @Test
  void onlyWhatWasNotAcknowledgedMayBeOvertaken() {
    assertThat(stored(A1, A3, A2).violations()).isEmpty();
    assertThat(stored(A3, A1).violations()).containsExactly(A1 + " is stored after " + A3);
  }

  @Test
  void aGroupIsInOneQueue() {
    assertThat(
            new MessageOrderChecker(Map.of("p", List.of(A1), "q", List.of(A2)), Set.of())
                .violations())
        .hasSize(1);
  }

  @Test
  void nothingIsGivenOutBeforeWhatStandsBeforeIt() {
    MessageOrderChecker groups = stored(A1, A2, A3);
    assertThat(groups.consumed(List.of(A1, A3, A2))).isEmpty();
    assertThat(groups.violations()).containsExactly(A3 + " was given out before " + A2);
  }
}
