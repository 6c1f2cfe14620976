package io.escrowmq.server.rest.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.history.FindingEpisode;
import io.escrowmq.broker.history.ObservedFinding;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PastFindingsTest {

  @ParameterizedTest
  @CsvSource({
    "GROUP_WITHOUT_MEMBER, CONSUMERS_ABSENT",
    "NOT_ACCEPTING, STORE_FAILING",
    "UNREAD_DELETED, MESSAGES_LOST",
    "MESSAGES_LOST, MESSAGES_LOST",
    "OF_A_LATER_RELEASE, OF_A_LATER_RELEASE"
  })
  void aStoredCodeIsShownAsTheCurrentOne(String stored, String shown) {
    ObservedFinding finding = new ObservedFinding(stored, true, "billing", false, 3, "", "groups");

    assertThat(PastFindings.PastFinding.of(new FindingEpisode(finding, 1, 2, false), "a").code())
        .isEqualTo(shown);
  }
}
