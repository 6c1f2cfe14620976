package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.function.Predicate;

/**
 * The filter of a group that reads retries, or reads messages again after its database was
 * restored.
 *
 * @param excluded may read the store, and throws if the store fails
 */
public record ReplayFilter(MessageFilter subscribed, Predicate<Message> excluded)
    implements MessageFilter {

  /** The replays of all groups. */
  public interface Source {
    /** Does not block. */
    boolean isReplaying(String group, QueueId queue);

    /**
     * Returns the filter for one read: the subscription's own, except for retries, handled messages
     * and during a replay. May block.
     */
    MessageFilter filter(String group, QueueId queue, long fromOffset, MessageFilter subscribed);

    /** Returns a popped message as its group receives it. May block. */
    Message asDelivered(String group, Message message);

    /**
     * Whether a message is a retry, a resend or a handled message that the group must no longer
     * receive. May block.
     */
    boolean isObsoleteRetry(String group, Message message);
  }

  @Override
  public boolean matchesAll() {
    return false;
  }

  @Override
  public boolean matches(Message message) {
    return subscribed.matches(message) && !excluded.test(message);
  }

  @Override
  public Verdict verdictOn(Message message) {
    Verdict verdict = subscribed.verdictOn(message);
    return verdict == Verdict.SKIP || excluded.test(message) ? Verdict.SKIP : verdict;
  }
}
