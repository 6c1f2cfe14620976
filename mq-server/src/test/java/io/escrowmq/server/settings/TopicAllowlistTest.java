package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopicAllowlistTest {

  private static final String SETTING = "escrowmq.outbox.bank.topics";

  @ParameterizedTest
  @CsvSource({
    "*, anything",
    "orders, orders",
    "'payments, orders', orders",
    "'payments,orders-*', orders-eu",
    "orders-*, orders-"
  })
  void allows(String text, String topic) {
    assertThatCode(() -> TopicAllowlist.of(SETTING, text).check(topic)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({"orders, orders-eu", "orders-*, orders", "'payments, orders', Orders"})
  void refuses(String text, String topic) {
    assertThatThrownBy(() -> TopicAllowlist.of(SETTING, text).check(topic))
        .isInstanceOfSatisfying(
            BrokerException.class, e -> assertThat(e.describe()).contains(topic, SETTING));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "orders,", "*-eu", "a*b", "or ders", "orders;payments", "**"})
  void aValueThatFitsNoTopicIsAnError(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TopicAllowlist.of(SETTING, text))
        .withMessageContaining(SETTING);
  }

  @Test
  void allIsEveryTopic() {
    assertThatCode(() -> TopicAllowlist.ALL.check("orders")).doesNotThrowAnyException();
  }
}
