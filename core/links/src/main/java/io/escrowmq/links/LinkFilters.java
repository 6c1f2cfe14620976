package io.escrowmq.links;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import java.util.regex.Pattern;

/** Interprets the filter setting of a link. Stateless. */
public final class LinkFilters {

  private static final Pattern TAGS =
      Pattern.compile("[^\\s=<>'()|]++(?:\\s*+\\|\\|\\s*+[^\\s=<>'()|]++)*+");

  private static final Pattern TAG_PATTERN = Pattern.compile("[,;*]|(^|[/|\\s])[+#]($|[/|\\s])");

  private LinkFilters() {}

  /**
   * Converts a link's filter into a subscription: of type TAG if the filter consists of words
   * separated by {@code ||}, and otherwise of type SQL92.
   */
  public static Subscription subscription(String topic, String filter) {
    String text = filter.isBlank() ? Subscription.ALL : filter.strip();
    return new Subscription(
        topic, TAGS.matcher(text).matches() ? Subscription.TAG : Subscription.SQL92, text, 0);
  }

  /** Whether a source copies the record to the site. */
  static boolean isCopied(Message record, MessageFilter filter, String site) {
    return filter.matches(record)
        && !LinkProperties.wouldLoop(record.propertiesText(), site)
        && !isFromSaga(record);
  }

  /**
   * Whether the record is a saga's command or end message. Links do not copy such messages, because
   * a service at another site could execute a command but could not reply.
   */
  private static boolean isFromSaga(Message record) {
    return !record.isRecordBatch()
        && SagaMessages.isCommandOrEnd(record.body())
        && record.bornHost().equals(record.storeHost());
  }

  /**
   * Rejects a tag filter with commas, semicolons or wildcards. Tags are compared literally, so the
   * link would silently copy no message.
   */
  public static void rejectTagPatterns(String expression) {
    if (TAGS.matcher(expression.strip()).matches()
        && !expression.strip().equals("*")
        && TAG_PATTERN.matcher(expression).find()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the filter '"
              + expression
              + "' would be compared literally: tags have no wildcards, and only || separates them",
          "Write tags like eu || us, or SQL92 like TAGS ENDSWITH '/temp' or TAGS = 'a,b'.");
    }
  }
}
