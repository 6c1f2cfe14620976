package io.escrowmq.spi.protocol.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ExternalNamesTest {

  @Test
  void spellingsOfOneAccountHaveOneName() {
    for (String spelling : List.of("José Li", " JOSÉ  LI ", "Jose\u0301\u00a0Li", "ｊosé li")) {
      assertThat(ExternalNames.of(spelling)).contains("sso/josé li");
    }
  }

  @Test
  void noLocalUserCanHaveAnExternalName() {
    assertThat(User.isValidName(ExternalNames.of("admin").orElseThrow())).isFalse();
  }

  @Test
  void namesThatAnAuditRecordCouldNotShowAreRefused() {
    for (String name : List.of("", " ", "a\nb", "a\u200bb", "a, rest@::1", "a".repeat(121))) {
      assertThat(ExternalNames.of(name)).isEmpty();
    }
  }

  @Test
  void similarNamesCountAsOnePersonUnlessBothAreLocal() {
    assertThat(ExternalNames.mayBeSamePerson("Ann", "sso/ann")).isTrue();
    assertThat(ExternalNames.mayBeSamePerson("sso/ann@a.example", "sso/ann")).isTrue();
    assertThat(ExternalNames.mayBeSamePerson("sso/ann@a.example", "sso/ann@b.example")).isFalse();
    assertThat(ExternalNames.mayBeSamePerson("sso/ann", "sso/anna")).isFalse();
    assertThat(ExternalNames.mayBeSamePerson("ann", "Ann")).isFalse();
  }
}
