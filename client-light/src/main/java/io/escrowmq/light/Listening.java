package io.escrowmq.light;

import io.escrowmq.light.internal.Properties;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a listener wants, and how. Immutable: each method returns another one. A group that is new
 * begins with the oldest message that the topic has.
 */
public final class Listening {

  /** The most that a broker hands out at once. */
  static final int MOST_AT_ONCE = 256;

  private static final int MOST_THREADS = 1_024;
  private static final Duration LONGEST = Duration.ofHours(12);

  /** As official consumers have them. */
  private static final List<Duration> USUAL_PAUSES =
      IntStream.of(10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200)
          .mapToObj(Duration::ofSeconds)
          .toList();

  /** Short, because later messages wait as well. */
  private static final List<Duration> ORDERED_PAUSES =
      IntStream.of(1, 2, 4, 8, 16, 30).mapToObj(Duration::ofSeconds).toList();

  /** Which messages, in the words of the protocol. */
  record Selection(String topic, String group, String type, String expression) {}

  private final Selection selection;
  private final boolean ordered;
  private final int threads;
  private final Duration lease;
  private final List<Duration> pauses;

  private Listening(
      Selection selection, boolean ordered, int threads, Duration lease, List<Duration> pauses) {
    this.selection = selection;
    this.ordered = ordered;
    this.threads = threads;
    this.lease = lease;
    this.pauses = pauses;
  }

  /**
   * All messages of a topic.
   *
   * @param group its clients share the messages; every group gets each of them
   */
  public static Listening to(String topic, String group) {
    Selection all =
        new Selection(
            Properties.checked("the topic", topic),
            Properties.checked("the group", group),
            "TAG",
            "*");
    return new Listening(all, false, 8, Duration.ofMinutes(1), List.of());
  }

  /**
   * Only messages with one of these tags. The others are skipped for the whole group, so all its
   * clients have to say the same.
   */
  public Listening tags(String... tags) {
    for (String tag : tags) {
      if (Properties.checked("a tag", tag).contains("||")
          || !tag.strip().equals(tag)
          || tag.equals("*")) {
        throw new IllegalArgumentException(
            "a tag is not *, has no || in it and no blanks around it: '" + tag + "'");
      }
    }
    return selecting("TAG", String.join("||", tags));
  }

  /**
   * Only messages whose properties satisfy a condition; otherwise as {@link #tags}.
   *
   * @param condition in SQL, for example {@code amount > 1000 and region in ('eu', 'uk')}
   */
  public Listening where(String condition) {
    return selecting("SQL92", condition);
  }

  private Listening selecting(String type, String expression) {
    if (expression.isBlank() || !selection.expression().equals("*")) {
      throw new IllegalArgumentException(
          "a listener has one selection that is not empty: either tags or a condition, which may name TAGS");
    }
    Selection some = new Selection(selection.topic(), selection.group(), type, expression);
    return new Listening(some, ordered, threads, lease, pauses);
  }

  /**
   * The messages of each queue one after the other, and so those of each {@link Outgoing#orderedBy
   * ordering key}. A message on which the listener fails is tried again as long as the subscription
   * lasts, and the rest of its queue waits. When a subscription ends meanwhile, that counts as one
   * of the group's attempts for the messages that it held.
   */
  public Listening ordered() {
    return new Listening(selection, true, threads, lease, pauses);
  }

  /** How many threads call the listener: 1 to 1,024; 8 unless this is said. */
  public Listening concurrency(int count) {
    if (count < 1 || count > MOST_THREADS) {
      throw new IllegalArgumentException(
          "the concurrency is 1 to " + MOST_THREADS + ", not " + count);
    }
    return new Listening(selection, ordered, count, lease, pauses);
  }

  /**
   * How long the messages of a client that has died wait until another one gets them: 1 s to 12
   * hours; a minute unless this is said. A client that lives renews its leases.
   */
  public Listening lease(Duration time) {
    return new Listening(
        selection, ordered, threads, within(Duration.ofSeconds(1), "lease", time), pauses);
  }

  /**
   * The pauses after the first, second, ... failure on a message; the last one holds for all later
   * ones. Unless this is said they grow from 10 s to 2 hours, and in order from 1 s to 30 s.
   *
   * @param times 1 ms to 12 hours each
   */
  public Listening retryAfter(Duration... times) {
    if (times.length == 0) {
      throw new IllegalArgumentException("name one pause at least");
    }
    List<Duration> all =
        Stream.of(times).map(it -> within(Duration.ofMillis(1), "pause", it)).toList();
    return new Listening(selection, ordered, threads, lease, all);
  }

  private static Duration within(Duration least, String what, Duration time) {
    if (time.compareTo(least) < 0 || time.compareTo(LONGEST) > 0) {
      throw new IllegalArgumentException(
          "a " + what + " lasts " + least.toMillis() + " ms to 12 hours, not " + time);
    }
    return time;
  }

  Selection selection() {
    return selection;
  }

  boolean isOrdered() {
    return ordered;
  }

  int threads() {
    return threads;
  }

  Duration leaseTime() {
    return lease;
  }

  /** After this attempt has failed; the first one is 1. */
  Duration pauseAfter(int attempt) {
    List<Duration> all = pauses.isEmpty() ? (ordered ? ORDERED_PAUSES : USUAL_PAUSES) : pauses;
    return all.get(Math.max(1, Math.min(attempt, all.size())) - 1);
  }

  @Override
  public String toString() {
    return "group " + selection.group() + " on topic " + selection.topic();
  }
}
