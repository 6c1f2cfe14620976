package io.escrowmq.spring.boot;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Reports which dependency to add if a bean uses classes of the official client and that client is
 * missing.
 */
final class MissingClientAnalyzer extends AbstractFailureAnalyzer<NoClassDefFoundError> {

  @Override
  protected @Nullable FailureAnalysis analyze(Throwable rootFailure, NoClassDefFoundError cause) {
    String name = String.valueOf(cause.getMessage()).replace('/', '.');
    if (!name.contains("org.apache.rocketmq.") && !name.contains("io.escrowmq.client.")) {
      return null;
    }
    return new FailureAnalysis(
        "The application uses "
            + name
            + ", but the starter does not include the official RocketMQ client.",
        "Add the dependency io.escrowmq:escrowmq-client, or change the listeners to take an"
            + " IncomingMessage instead of a MessageExt.",
        rootFailure);
  }
}
