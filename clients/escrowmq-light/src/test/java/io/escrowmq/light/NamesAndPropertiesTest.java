package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.TopicNames;
import org.junit.jupiter.api.Test;

final class NamesAndPropertiesTest {

  @Test
  void aTopicHasOnlyAsciiLettersDigitsAndFourSymbols() {
    for (char next = 0; next < 0x700; next++) {
      String name = "a" + next;
      assertThat(TopicNames.isValid(name)).as(name).isEqualTo(name.matches("[A-Za-z0-9_|%-]+"));
    }
    assertThat(TopicNames.isValid("")).isFalse();
  }

  @Test
  void decodingSkipsPropertiesWithoutANameOrSeparator() {
    String text = "a=1;;bare;=nameless;empty=;a=2;b=x=y".replace('=', '\1').replace(';', '\2');

    assertThat(PropertyCodec.all(text))
        .containsExactly(entry("a", "2"), entry("empty", ""), entry("b", "x\1y"));
  }

  @Test
  void theLimitOfPropertiesCountsBytes() {
    MessageValidator.checkTransactional("a".repeat(32_500), 0);

    assertThatThrownBy(() -> MessageValidator.checkTransactional("€".repeat(10_834), 0))
        .hasMessageContaining("exceed 32500 bytes");
  }
}
