package io.escrowmq.server.metrics;

import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Provides the help text of each metric, and its RocketMQ name, from {@code metrics.properties}.
 */
final class MetricHelp {

  private static final String FILE = "/metrics.properties";
  private static final String PREFIX = "escrowmq_";

  private final Properties texts = new Properties();

  MetricHelp() {
    try (Reader file =
        new InputStreamReader(
            Objects.requireNonNull(MetricHelp.class.getResourceAsStream(FILE), FILE),
            StandardCharsets.UTF_8)) {
      texts.load(file);
    } catch (IOException e) {
      throw new UncheckedIOException(FILE + " cannot be read", e);
    }
  }

  /** Returns Apache RocketMQ's name for the equivalent metric, or null if there is none. */
  @Nullable String rocketmq(String statistic) {
    return texts.getProperty("rocketmq." + statistic);
  }

  /**
   * Returns the help text of a metric such as {@code escrowmq_broker_topics}, or an empty string if
   * there is none.
   */
  String of(String metric) {
    if (!metric.startsWith(PREFIX)) {
      return texts.getProperty(
          metric, "The same as Apache RocketMQ's metric of this name, for the whole server.");
    }
    String statistic = metric.substring(PREFIX.length()).replace('_', '-');
    String ofPart = statistic.substring(statistic.indexOf('-') + 1);
    return texts.getProperty(statistic, texts.getProperty(ofPart, ""));
  }
}
