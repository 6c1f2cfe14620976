package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.server.retention.RetentionChange;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetentionChangeTest {

  @Test
  void theViewHasTheNotationOfTheRequest() {
    Map<String, String> attributes =
        new RetentionChange(" 30 Days", "10GiB", null, true, "Ordering-Key", "90s", "48h")
            .applyTo(Map.of("other", "kept"));
    assertThat(attributes).containsEntry("reserve.time", "720").containsEntry("other", "kept");
    assertThat(RetentionView.of(topic(attributes), RetentionPolicy.DEFAULT))
        .isEqualTo(
            new RetentionView(
                "30d", false, "10GB", null, true, "ordering-key", "90s", "2d", List.of()));
    assertThat(
            new RetentionChange("default", "none", null, false, null, null, null)
                .applyTo(attributes))
        .isEqualTo(Map.of("other", "kept"));
  }

  @Test
  void theViewNamesAttributesWithoutEffect() {
    RetentionView view =
        RetentionView.of(topic(Map.of("retention.ms", "5")), RetentionPolicy.DEFAULT);
    assertThat(view.maxAge()).isEqualTo("3d");
    assertThat(view.ignored()).singleElement().asString().contains("retention.ms=5", "reserve");
  }

  @ParameterizedTest
  @CsvSource({
    "30, , whole hours or days",
    "90m, , whole hours",
    "0, , whole hours",
    "40000d, , forever",
    "'', , whole hours or days",
    ", 10, has no unit",
    ", 5KB, at least 1MB",
    ", 1.5GB, whole number"
  })
  void aValueThatWouldHaveToBeGuessedIsRefused(String maxAge, String maxSize, String remedy) {
    RetentionChange change = new RetentionChange(maxAge, maxSize, null, null, null, null, null);
    assertThatExceptionOfType(BrokerException.class)
        .isThrownBy(() -> change.applyTo(Map.of()))
        .satisfies(refused -> assertThat(refused.describe()).contains(remedy));
  }

  private static TopicConfig topic(Map<String, String> attributes) {
    return new TopicConfig("t", 1, 1, TopicConfig.READ, 0, false, attributes);
  }
}
