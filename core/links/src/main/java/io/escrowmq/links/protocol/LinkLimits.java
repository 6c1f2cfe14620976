package io.escrowmq.links.protocol;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.regex.Pattern;

/** The limits of links, and the rule for site names. */
public final class LinkLimits {

  public static final int MAX_SITES = 2_000;
  public static final int MAX_BROKERS_PER_SITE = 64;

  /** The maximum number of linked queues for each direction and pair of brokers. */
  public static final int MAX_QUEUES = 2_000;

  /** The maximum number of links that one message can cross. */
  public static final int MAX_HOPS = 8;

  /**
   * The number of starts of a source broker that are remembered, in addition to the entry that
   * identifies its store.
   */
  public static final int MAX_INCARNATIONS = 256;

  public static final int MAX_BATCH_QUEUES = 500;
  public static final int MAX_BATCH_MESSAGES = 3_000;

  /**
   * The maximum size of a batch before compression. A larger message is sent in a batch of its own.
   */
  public static final int MAX_BATCH_BYTES = 1 << 20;

  /** The maximum size of a request or response after decompression. */
  public static final int MAX_BODY_BYTES = 5 << 20;

  public static final int MAX_WAIT_MS = 60_000;
  public static final int MAX_TEXT_LENGTH = 1_000;

  private static final Pattern SITE = Pattern.compile("[a-z0-9][a-z0-9-]{0,63}");

  private LinkLimits() {}

  /** Throws {@link IllegalArgumentException} unless the text is a valid site name. */
  public static void checkSite(String name) {
    if (!SITE.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'"
              + printable(name)
              + "' is not a site name: use 1 to 64"
              + " lower-case letters, digits and hyphens, and do not begin with a hyphen");
    }
  }

  /** Rejects the names of system, retry and dead-letter topics. */
  public static void checkApplicationTopic(String topic) {
    if (TopicNames.isReserved(topic)
        || topic.startsWith("EMQ_SYS_")
        || topic.equals(SagaDesk.TOPIC)
        || topic.equals(TopicNames.TRACE)
        || MessageOrigin.isRetryOrDeadLetter(topic)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the topic " + topic + " belongs to the system or to a consumer group",
          "Link only application topics.");
    }
  }

  /** Shortens a text and replaces its control characters, for logs and reports. */
  public static String printable(String text) {
    StringBuilder result = new StringBuilder();
    text.codePoints()
        .limit(MAX_TEXT_LENGTH)
        .forEach(it -> result.appendCodePoint(Character.isISOControl(it) ? ' ' : it));
    return result.toString();
  }
}
