package io.escrowmq.broker.letters;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.ReplayFilter;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.sending.CancelledRetries;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Optional;

/** Keeps cancelled retries and superseded resends from pulls and pops. Thread-safe. */
public final class RetryFilterSource implements ReplayFilter.Source {
  private final ReplayFilter.Source replays;
  private final Storage storage;
  private final TimeSource time;
  private final TopicManager topics;
  private final CancelledRetries cancelled;

  public RetryFilterSource(
      ReplayFilter.Source replays,
      Storage storage,
      TimeSource time,
      TopicManager topics,
      CancelledRetries cancelled) {
    this.replays = replays;
    this.storage = storage;
    this.time = time;
    this.topics = topics;
    this.cancelled = cancelled;
  }

  @Override
  public boolean isReplaying(String group, QueueId queue) {
    return replays.isReplaying(group, queue);
  }

  @Override
  public MessageFilter filter(String group, QueueId queue, MessageFilter subscribed) {
    MessageFilter filter = replays.filter(group, queue, subscribed);
    return isRetryOf(group, queue.topic())
        ? new ReplayFilter(filter, it -> isObsoleteRetry(group, it))
        : filter;
  }

  @Override
  public boolean isObsoleteRetry(String group, Message message) {
    return isRetryOf(group, message.topic())
        && (cancelled.contains(group, message) || cancelIfSuperseded(group, message));
  }

  @Override
  public Message asDelivered(String group, Message message) {
    return replays.asDelivered(group, message);
  }

  private boolean cancelIfSuperseded(String group, Message copy) {
    Optional<OriginalReference> original =
        new SupersededDeadLetters(storage, topics).supersededOriginalOf(copy);
    original.ifPresent(it ->
        cancelled.write(
            List.of(
                CancelledRetries.cancel(copy.queueId(), copy.queueOffset()),
                CancelledRetries.record(
                    group,
                    it,
                    new CancelledRetries.Cancellation(
                        CancelledRetries.Cause.SUPERSEDED, time.nowMs(), "", "")))));
    return original.isPresent();
  }

  private static boolean isRetryOf(String group, String topic) {
    return TopicNames.isRetry(topic) && TopicNames.groupOf(topic).equals(group);
  }
}
