package io.escrowmq.broker.sending;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * The progress of the senders that keep messages during an outage, which are outboxes and links.
 * The watermark of a stream waits for a delayed sender of its input, so that the kept messages are
 * not late. A punctual sender has no effect on watermarks. Thread-safe and non-blocking.
 */
public final class SenderDelays {

  /** More than a relay's report interval, and less than the default grace period of windows. */
  private static final long MAX_PUNCTUAL_MS = 7_000;

  /** A relay's first report after an outage can precede its first look at the table. */
  private static final long SETTLE_MS = 5_000;

  /** More than the report interval of an idle link. */
  private static final long MAX_UNNAMED_DELAY_MS = 120_000;

  /** The time that a sender gets to return after an outage of this broker, however long. */
  private static final long RETURN_TIMEOUT_MS = 60_000;

  private static final int MAX_TOPICS = 256;
  private static final int MAX_PAST_DELAYS = 32;

  private final TimeSource time;
  private final long maxWaitMs;
  private final Map<String, Sender> senders = new HashMap<>();
  private final Map<String, Set<Sender>> sendersByTopic = new HashMap<>();

  /**
   * The reason for a watermark to wait.
   *
   * @param completeMs no unread message of the sender was sent before this time
   * @param sender the sender's description if the delay needs attention; otherwise empty
   */
  public record Delay(long completeMs, String sender) {}

  /** The messages that were stored before {@code untilMs} can be as old as {@code completeMs}. */
  private record PastDelay(long completeMs, long untilMs) {}

  private static final class Sender {
    private final String name;
    private final Set<String> topics = new TreeSet<>();
    private final List<PastDelay> past = new ArrayList<>();
    private long completeMs;

    /** The value of {@link #completeMs} at its last clear advance, and the time of that advance. */
    private long advancedToMs;

    private long advancedAtMs;

    private Sender(String name, long completeMs, long advancedAtMs) {
      this.name = name;
      this.completeMs = completeMs;
      this.advancedToMs = completeMs;
      this.advancedAtMs = advancedAtMs;
    }
  }

  /**
   * Creates the tracker.
   *
   * @param maxWait how long a sender that makes no progress is awaited
   * @param disposable whether this is a development server, whose senders often vanish
   */
  public SenderDelays(TimeSource time, Duration maxWait, boolean disposable) {
    this.time = time;
    this.maxWaitMs = Math.min(maxWait.toMillis(), disposable ? RETURN_TIMEOUT_MS : Long.MAX_VALUE);
  }

  /**
   * Records that a sender has delivered all messages from before a time of this broker's clock.
   *
   * @param name the sender's description for operators, which has several words
   */
  public synchronized void onProgress(String name, long completeMs) {
    long nowMs = time.nowMs();
    Sender sender = senderOf(name, completeMs);
    if (completeMs > sender.completeMs && isAwaited(sender, nowMs)) {
      remember(sender, nowMs);
    }
    sender.completeMs = completeMs;
    if (Math.abs(completeMs - sender.advancedToMs) > SETTLE_MS / 2) {
      sender.advancedToMs = completeMs;
      sender.advancedAtMs = nowMs;
    }
  }

  private Sender senderOf(String name, long completeMs) {
    long returnsUntilMs = time.nowMs() + Math.min(maxWaitMs, RETURN_TIMEOUT_MS);
    return senders.computeIfAbsent(
        name, _ -> new Sender(name, completeMs, Math.max(completeMs, returnsUntilMs - maxWaitMs)));
  }

  /** Keeps an ending delay for the readers that have not read the delayed messages yet. */
  private static void remember(Sender sender, long nowMs) {
    sender.past.addLast(new PastDelay(sender.completeMs, nowMs + SETTLE_MS));
    if (sender.past.size() > MAX_PAST_DELAYS) {
      // Merge the two delays that are closest in time, so that a reader waits little longer.
      List<PastDelay> all = sender.past;
      int closest = 0;
      for (int i = 1; i < all.size() - 1; i++) {
        closest = spanMs(all, i) < spanMs(all, closest) ? i : closest;
      }
      PastDelay first = all.remove(closest);
      PastDelay second = all.get(closest);
      all.set(
          closest,
          new PastDelay(Math.min(first.completeMs(), second.completeMs()), second.untilMs()));
    }
  }

  private static long spanMs(List<PastDelay> delays, int first) {
    return delays.get(first + 1).untilMs() - delays.get(first).completeMs();
  }

  private boolean isAwaited(Sender sender, long nowMs) {
    return nowMs - sender.completeMs > MAX_PUNCTUAL_MS && nowMs - sender.advancedAtMs < maxWaitMs;
  }

  /** Records topics to which a sender sends. */
  public synchronized void addTopics(String name, Collection<String> topics) {
    Sender sender = senderOf(name, time.nowMs());
    for (String topic : topics) {
      if (sender.topics.size() < MAX_TOPICS && sender.topics.add(topic)) {
        sendersByTopic.computeIfAbsent(topic, _ -> new HashSet<>()).add(sender);
      }
    }
  }

  /** Returns the known topics of a sender, in name order. */
  public synchronized List<String> topicsOf(String name) {
    Sender sender = senders.get(name);
    return sender == null ? List.of() : List.copyOf(sender.topics);
  }

  /** Stops waiting for a retired sender. */
  public synchronized void remove(String name) {
    Sender sender = senders.remove(name);
    if (sender != null) {
      sender.topics.forEach(topic ->
          sendersByTopic.computeIfPresent(
              topic, (_, all) -> all.remove(sender) && all.isEmpty() ? null : all));
    }
  }

  /**
   * Returns the longest delay that affects a reader of a topic.
   *
   * @param hasUnreadBefore tests whether the reader lacks a message that was stored before a time;
   *     may block
   */
  public Optional<Delay> delayOf(String topic, LongPredicate hasUnreadBefore) {
    long nowMs = time.nowMs();
    List<PastDelay> past = new ArrayList<>();
    Optional<Delay> current = collect(topic, nowMs, past);
    return Stream.concat(
            current.stream(),
            past.stream()
                .filter(it -> it.untilMs() > nowMs || hasUnreadBefore.test(it.untilMs()))
                .map(it -> new Delay(it.completeMs(), "")))
        .min(Comparator.comparingLong(Delay::completeMs));
  }

  /** Returns the longest current delay of a topic's senders, and adds their past delays. */
  private synchronized Optional<Delay> collect(String topic, long nowMs, List<PastDelay> past) {
    Sender slowest = null;
    for (Sender sender : sendersByTopic.getOrDefault(topic, Set.of())) {
      sender.past.removeIf(it -> nowMs - it.untilMs() >= maxWaitMs);
      past.addAll(sender.past);
      if (isAwaited(sender, nowMs) && (slowest == null || sender.completeMs < slowest.completeMs)) {
        slowest = sender;
      }
    }
    return Optional.ofNullable(slowest)
        .map(it ->
            new Delay(it.completeMs, nowMs - it.completeMs > MAX_UNNAMED_DELAY_MS ? it.name : ""));
  }
}
