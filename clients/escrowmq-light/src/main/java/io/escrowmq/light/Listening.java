package io.escrowmq.light;

import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Selection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a listener wants, and how. Immutable: each method returns another one. A group that is new
 * begins with the oldest message that the topic has.
 */
public final class Listening {

  /** The most that a broker hands out at once. */
  static final int MOST_AT_ONCE = 256;

  /** The same by queue. */
  static final int MOST_PULLED = 1_024;

  private static final int MOST_THREADS = 1_024;
  private static final Duration LONGEST = Duration.ofHours(12);

  /** Short, because later messages wait as well. */
  private static final List<Duration> ORDERED_PAUSES =
      IntStream.of(1, 2, 4, 8, 16, 30).mapToObj(Duration::ofSeconds).toList();

  /**
   * What happens when the listener fails.
   *
   * @param pauses empty for the usual ones
   * @param attempts empty for the group's limit, which in order is none
   */
  record Failures(List<Duration> pauses, OptionalInt attempts, Optional<FailureHandler> handler) {}

  private final Group group;
  private final Group whole;
  private final boolean ordered;
  private final int threads;
  private final Duration lease;
  private final Failures failures;

  private Listening(Group group, boolean ordered, int threads, Duration lease, Failures failures) {
    this.group = group;
    this.whole = group.manner() == Group.Manner.PULL ? group.withRetries() : group;
    this.ordered = ordered;
    this.threads = threads;
    this.lease = lease;
    this.failures = failures;
  }

  /**
   * All messages of a topic.
   *
   * @param group its clients share the messages; every group gets each of them
   */
  public static Listening to(String topic, String group) {
    Selection all = Selection.all(Properties.checked("the topic", topic));
    return of(new Group(Properties.checked("the group", group), Group.Manner.POP, List.of(all)));
  }

  static Listening of(Group group) {
    return new Listening(
        group,
        false,
        8,
        Duration.ofMinutes(1),
        new Failures(List.of(), OptionalInt.empty(), Optional.empty()));
  }

  /** All messages of one more topic; {@link #tags} and {@link #where} then apply to that one. */
  public Listening and(String topic) {
    if (group.selections().stream().anyMatch(it -> it.topic().equals(topic))) {
      throw new IllegalArgumentException("topic " + topic + " is named twice");
    }
    List<Selection> all = new ArrayList<>(group.selections());
    all.add(Selection.all(Properties.checked("the topic", topic)));
    return with(group.manner(), all);
  }

  private Listening with(Group.Manner manner, List<Selection> selections) {
    return new Listening(
        new Group(group.name(), manner, selections), ordered, threads, lease, failures);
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
    return selecting(topic -> Selection.tags(topic, String.join("||", tags)));
  }

  /**
   * Only messages whose properties satisfy a condition; otherwise as {@link #tags}.
   *
   * @param condition in SQL, for example {@code amount > 1000 and region in ('eu', 'uk')}
   */
  public Listening where(String condition) {
    return selecting(topic -> Selection.where(topic, condition));
  }

  private Listening selecting(Function<String, Selection> selection) {
    List<Selection> all = new ArrayList<>(group.selections());
    Selection last = all.remove(all.size() - 1);
    Selection some = selection.apply(last.topic());
    if (some.isAll() || !last.isAll()) {
      throw new IllegalArgumentException(
          "a listener has one selection that is not empty: either tags or a condition, which may name TAGS");
    }
    all.add(some);
    return with(group.manner(), all);
  }

  /**
   * The group's clients share out the queues, and each reads its own, as official consumers do;
   * they may be in the group too. That is cheaper for brokers than lending single messages, and the
   * queues of a client that dies go to the others at once. But a slow client's queues wait for it,
   * and clients beyond the number of queues get nothing. All clients of a group have to say the
   * same, and a client has one such subscription for each group at a time.
   */
  public Listening byQueue() {
    return with(Group.Manner.PULL, group.selections());
  }

  /**
   * Every client of the group gets each message that is sent while it listens. A message on which
   * the listener fails does not come again, unless {@link #onFailure} says so.
   */
  public Listening broadcast() {
    return with(Group.Manner.BROADCAST, group.selections());
  }

  /**
   * The messages of each queue one after the other, and so those of each {@link Outgoing#orderedBy
   * ordering key}. A message on which the listener fails is tried again as long as the subscription
   * lasts, or its {@link #attempts}, and the rest of its queue waits. When a subscription ends
   * meanwhile, that counts as one of the group's attempts for the messages that it held, unless it
   * reads {@link #byQueue}.
   */
  public Listening ordered() {
    return new Listening(group, true, threads, lease, failures);
  }

  /** How many threads call the listener: 1 to 1,024; 8 unless this is said. */
  public Listening concurrency(int count) {
    if (count < 1 || count > MOST_THREADS) {
      throw new IllegalArgumentException(
          "the concurrency is 1 to " + MOST_THREADS + ", not " + count);
    }
    return new Listening(group, ordered, count, lease, failures);
  }

  /**
   * How long the messages of a client that has died wait until another one gets them: 1 s to 12
   * hours; a minute unless this is said. A client that lives renews its leases. There are none
   * {@link #byQueue}.
   */
  public Listening lease(Duration time) {
    return new Listening(
        group, ordered, threads, within(Duration.ofSeconds(1), "lease", time), failures);
  }

  /**
   * The pauses after the first, second, ... failure on a message; the last one holds for all later
   * ones. Unless this is said they grow from 10 s to 2 hours, and in order from 1 s to 30 s.
   *
   * @param times 1 ms to 12 hours each; {@link #byQueue} and without order, 1 s is the shortest
   *     that brokers keep
   */
  public Listening retryAfter(Duration... times) {
    if (times.length == 0) {
      throw new IllegalArgumentException("name one pause at least");
    }
    List<Duration> all =
        Stream.of(times).map(it -> within(Duration.ofMillis(1), "pause", it)).toList();
    return with(new Failures(all, failures.attempts(), failures.handler()));
  }

  /**
   * A message on which the listener fails at this attempt is a dead letter, also in order. Unless
   * it reads {@link #byQueue}, the group's own limit holds besides.
   *
   * @param most 1 or more
   */
  public Listening attempts(int most) {
    if (most < 1) {
      throw new IllegalArgumentException("a message has 1 attempt or more, not " + most);
    }
    return with(new Failures(failures.pauses(), OptionalInt.of(most), failures.handler()));
  }

  /** Who decides what becomes of a message on which the listener fails. */
  public Listening onFailure(FailureHandler handler) {
    return with(new Failures(failures.pauses(), failures.attempts(), Optional.of(handler)));
  }

  private Listening with(Failures others) {
    return new Listening(group, ordered, threads, lease, others);
  }

  private static Duration within(Duration least, String what, Duration time) {
    if (time.compareTo(least) < 0 || time.compareTo(LONGEST) > 0) {
      throw new IllegalArgumentException(
          "a " + what + " lasts " + least.toMillis() + " ms to 12 hours, not " + time);
    }
    return time;
  }

  /** With the retry topic, where the group has to read one. */
  Group group() {
    return whole;
  }

  boolean pops() {
    return group.manner() == Group.Manner.POP;
  }

  boolean broadcasts() {
    return group.manner() == Group.Manner.BROADCAST;
  }

  Failures failures() {
    return failures;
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

  /** The application's pause after this attempt, of which the first one is 1; if it named any. */
  Optional<Duration> pauseAfter(int attempt) {
    return failures.pauses().isEmpty()
        ? Optional.empty()
        : Optional.of(nth(failures.pauses(), attempt));
  }

  Duration usualPauseAfter(int attempt) {
    return nth(ordered ? ORDERED_PAUSES : DelayLevels.usualPauses(), attempt);
  }

  private static Duration nth(List<Duration> pauses, int attempt) {
    return pauses.get(Math.max(1, Math.min(attempt, pauses.size())) - 1);
  }

  @Override
  public String toString() {
    return group.toString();
  }
}
