package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.GroupDefaults;
import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.light.internal.permits.CallGate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The settings of a subscription: topics, filters and consumption mode. Immutable: each method
 * returns a new instance. The group's settings on the broker apply where a subscription states
 * none. By default, a new group starts at the oldest message of the topic.
 */
public final class Listening {

  /** The maximum number of messages that a broker returns for one pop. */
  static final int MAX_POP_BATCH_SIZE = 256;

  /** The maximum number of messages that a broker returns for one pull. */
  static final int MAX_PULL_BATCH_SIZE = 1_024;

  private static final int MAX_THREADS = 1_024;
  private static final Duration MAX_DURATION = Duration.ofHours(12);

  /**
   * The default backoffs of ordered consumption. They are short, because a failed message blocks
   * the later messages of its queue.
   */
  private static final List<Duration> ORDERED_BACKOFFS =
      IntStream.of(1, 2, 4, 8, 16, 30).mapToObj(Duration::ofSeconds).toList();

  /**
   * The handling of listener failures.
   *
   * @param backoffs the retry backoffs; empty for the defaults
   * @param attempts the maximum number of attempts; empty for the group's limit, which does not
   *     apply to ordered consumption
   */
  record FailurePolicy(
      List<Duration> backoffs, OptionalInt attempts, Optional<FailureHandler> handler) {}

  /** The settings while a method changes them. A {@code Listening} never changes its own. */
  private static final class Settings {
    ConsumerGroupSpec group;
    KeyOrder order = KeyOrder.KEY;
    boolean ordersWholeQueues;
    int threads = 8;
    Duration lease = Duration.ofMinutes(1);
    Duration timeout = Duration.ofMinutes(30);
    FailurePolicy failurePolicy =
        new FailurePolicy(List.of(), OptionalInt.empty(), Optional.empty());
    Optional<Boolean> keyWaits = Optional.empty();
    boolean limitsAttempts;
    Optional<CallGate.Rate> rate = Optional.empty();
    List<Class<? extends Throwable>> pauseOn = List.of();

    Settings(ConsumerGroupSpec group) {
      this.group = group;
    }

    Settings copy() {
      Settings copy = new Settings(group);
      copy.order = order;
      copy.ordersWholeQueues = ordersWholeQueues;
      copy.threads = threads;
      copy.lease = lease;
      copy.timeout = timeout;
      copy.failurePolicy = failurePolicy;
      copy.keyWaits = keyWaits;
      copy.limitsAttempts = limitsAttempts;
      copy.rate = rate;
      copy.pauseOn = pauseOn;
      return copy;
    }
  }

  private final Settings settings;
  private final ConsumerGroupSpec groupWithRetries;

  private Listening(Settings settings) {
    this.settings = settings;
    this.groupWithRetries =
        settings.group.mode() == ConsumerGroupSpec.ConsumeMode.PULL
            ? settings.group.withRetries()
            : settings.group;
  }

  private Listening with(Consumer<Settings> change) {
    Settings changed = settings.copy();
    change.accept(changed);
    return new Listening(changed);
  }

  /**
   * Subscribes to all messages of a topic.
   *
   * @param group the consumer group. The clients of a group share the messages, and every group
   *     receives each message
   */
  public static Listening to(String topic, String group) {
    SubscriptionFilter all = SubscriptionFilter.all(PropertyCodec.checked("the topic", topic));
    return of(
        new ConsumerGroupSpec(
            PropertyCodec.checked("the group", group),
            ConsumerGroupSpec.ConsumeMode.POP,
            List.of(all)));
  }

  static Listening of(ConsumerGroupSpec group) {
    return new Listening(new Settings(group));
  }

  /**
   * Adds all messages of another topic. Subsequent calls of {@link #tags} and {@link #where} apply
   * to that topic.
   */
  public Listening and(String topic) {
    if (settings.group.subscriptionFilters().stream().anyMatch(it -> it.topic().equals(topic))) {
      throw new IllegalArgumentException(
          "topic " + topic + " is already part of this subscription");
    }
    List<SubscriptionFilter> all = new ArrayList<>(settings.group.subscriptionFilters());
    all.add(SubscriptionFilter.all(PropertyCodec.checked("the topic", topic)));
    return withGroup(settings.group.mode(), all);
  }

  private Listening withGroup(
      ConsumerGroupSpec.ConsumeMode mode, List<SubscriptionFilter> filters) {
    return with(it ->
        it.group = new ConsumerGroupSpec(it.group.name(), mode, filters, it.group.temporary()));
  }

  /**
   * Receives only messages with one of these tags. The group skips the others, unless another
   * member's filter matches them. Apache RocketMQ skips even those.
   */
  public Listening tags(String... tags) {
    for (String tag : tags) {
      if (PropertyCodec.checked("a tag", tag).contains("||")
          || !tag.strip().equals(tag)
          || tag.equals("*")) {
        throw new IllegalArgumentException(
            "a tag must not be *, contain || or have surrounding whitespace: '" + tag + "'");
      }
    }
    return withFilter(topic -> SubscriptionFilter.tags(topic, String.join("||", tags)));
  }

  /**
   * Receives only messages whose properties satisfy a condition; otherwise like {@link #tags}.
   *
   * @param condition an SQL expression, for example {@code amount > 1000 and region in ('eu',
   *     'uk')}
   */
  public Listening where(String condition) {
    return withFilter(topic -> SubscriptionFilter.where(topic, condition));
  }

  private Listening withFilter(Function<String, SubscriptionFilter> subscriptionFilter) {
    List<SubscriptionFilter> all = new ArrayList<>(settings.group.subscriptionFilters());
    SubscriptionFilter last = all.remove(all.size() - 1);
    SubscriptionFilter some = subscriptionFilter.apply(last.topic());
    if (some.isAll() || !last.isAll()) {
      throw new IllegalArgumentException(
          "a topic takes one non-empty filter: either tags or a condition, which may refer"
              + " to TAGS");
    }
    all.add(some);
    return withGroup(settings.group.mode(), all);
  }

  /**
   * Assigns the queues among the group's clients, so that each client reads only its own queues.
   * Official consumers work the same way and may be in the same group.
   *
   * <p>This mode costs brokers less than leasing single messages, and the queues of a crashed
   * client are reassigned immediately. However, a slow client delays its queues, and clients beyond
   * the number of queues stay idle. A client can have only one such subscription per group at a
   * time.
   */
  public Listening byQueue() {
    return withGroup(ConsumerGroupSpec.ConsumeMode.PULL, settings.group.subscriptionFilters());
  }

  /**
   * Delivers to every client of the group each message that is sent while the client is subscribed.
   * A message on which the listener fails is not retried, unless the {@link #onFailure} handler
   * requests a retry.
   */
  public Listening broadcast() {
    return withGroup(ConsumerGroupSpec.ConsumeMode.BROADCAST, settings.group.subscriptionFilters());
  }

  /**
   * Also processes the messages of each queue that have no {@link Outgoing#orderedBy ordering key}
   * one after another. A message on which the listener fails is retried until {@link #attempts} is
   * reached, by default without a limit. With {@link #byQueue}, the client locks its queues, as the
   * ordered consumers of the official clients do.
   */
  public Listening ordered() {
    return with(it -> it.order = KeyOrder.KEY_OR_QUEUE);
  }

  /**
   * Ignores {@link Outgoing#orderedBy ordering keys}. By default, the messages of a key are
   * processed one after another, and wait while an earlier message of the key is retried.
   */
  public Listening unordered() {
    return with(it -> it.order = KeyOrder.NONE);
  }

  /**
   * Sets whether a dead letter keeps the later messages of its ordering key waiting until the
   * letter is resent, handled or purged. By default it does, unless the application has given up
   * explicitly, with {@link #attempts} or {@link Verdict#deadLetter}.
   */
  public Listening keyWaits(boolean waits) {
    return with(it -> it.keyWaits = Optional.of(waits));
  }

  /**
   * Sets the time after which a listener call is aborted: its thread is interrupted, and the
   * attempt has failed. The default is 30 minutes.
   *
   * @param time 1 ms or more
   */
  public Listening timeout(Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException("the timeout must be 1 ms or more, not " + time);
    }
    return with(it -> it.timeout = time);
  }

  /** Limits the listener calls of all clients of the group together to {@code calls} per period. */
  public Listening rate(int calls, Duration per) {
    if (calls < 1) {
      throw new IllegalArgumentException("a rate must allow 1 call or more, not " + calls);
    }
    CallGate.Rate rate =
        new CallGate.Rate(calls, checkRange(Duration.ofMillis(1), "rate's period", per));
    return with(it -> it.rate = Optional.of(rate));
  }

  /**
   * Names the exceptions that mean that a dependency is down. Such a failure pauses the
   * subscription, and uses up no attempt.
   */
  @SafeVarargs
  public final Listening pauseOn(Class<? extends Throwable>... exceptions) {
    List<Class<? extends Throwable>> all = new ArrayList<>();
    for (Class<? extends Throwable> exception : exceptions) {
      all.add(exception);
    }
    return with(it -> it.pauseOn = List.copyOf(all));
  }

  /** Sets the number of threads that call the listener: 1 to 1,024. The default is 8. */
  public Listening concurrency(int count) {
    if (count < 1 || count > MAX_THREADS) {
      throw new IllegalArgumentException(
          "the concurrency must be 1 to " + MAX_THREADS + ", not " + count);
    }
    return with(it -> it.threads = count);
  }

  /**
   * Sets the lease duration, which is how long the messages of a crashed client wait before another
   * client receives them: 1 s to 12 hours. The default is one minute. A running client renews its
   * leases. The setting has no effect with {@link #byQueue}.
   */
  public Listening lease(Duration time) {
    return with(it -> it.lease = checkRange(Duration.ofSeconds(1), "lease", time));
  }

  /**
   * Sets the backoffs after the first, second, ... failure of a message; the last value applies to
   * all later failures. By default the backoff grows from 10 s to 2 hours, or from 1 s to 30 s for
   * ordered consumption.
   *
   * @param times 1 ms to 12 hours each. With {@link #byQueue}, a message without an ordering key
   *     waits at least 1 s
   */
  public Listening retryAfter(Duration... times) {
    if (times.length == 0) {
      throw new IllegalArgumentException("specify at least one retry backoff");
    }
    List<Duration> all =
        Stream.of(times).map(it -> checkRange(Duration.ofMillis(1), "pause", it)).toList();
    return withPolicy(
        new FailurePolicy(all, failurePolicy().attempts(), failurePolicy().handler()));
  }

  /**
   * Sets the maximum number of attempts: a message that fails on the last attempt becomes a dead
   * letter, also with ordered consumption. Except with {@link #byQueue}, the group's own limit
   * applies as well.
   *
   * @param maxAttempts 1 or more
   */
  public Listening attempts(int maxAttempts) {
    if (maxAttempts < 1) {
      throw new IllegalArgumentException(
          "the number of attempts must be 1 or more, not " + maxAttempts);
    }
    return withPolicy(
            new FailurePolicy(
                failurePolicy().backoffs(), OptionalInt.of(maxAttempts), failurePolicy().handler()))
        .with(it -> it.limitsAttempts = true);
  }

  /** Sets the handler that decides how to treat a message on which the listener fails. */
  public Listening onFailure(FailureHandler handler) {
    return withPolicy(
        new FailurePolicy(
            failurePolicy().backoffs(), failurePolicy().attempts(), Optional.of(handler)));
  }

  private Listening withPolicy(FailurePolicy others) {
    return with(it -> it.failurePolicy = others);
  }

  /**
   * Fills in the group's settings. Only ordered consumption needs them, because its defaults
   * differ. A subscription that the group makes ordered keeps the group's attempt limit, and
   * therefore the long default backoffs: the short ones would use up the attempts within minutes.
   */
  Listening withDefaults(GroupDefaults group) {
    boolean ordered = isOrdered();
    if (isBroadcast() || order() == KeyOrder.NONE || !(ordered || group.ordered())) {
      return this;
    }
    List<Duration> backoffs =
        ordered || !group.backoffs().isEmpty() ? group.backoffs() : DelayLevels.defaultBackoffs();
    return ordered()
        .withPolicy(
            new FailurePolicy(
                failurePolicy().backoffs().isEmpty() ? backoffs : failurePolicy().backoffs(),
                ordered || failurePolicy().attempts().isPresent()
                    ? failurePolicy().attempts()
                    : group.attempts(),
                failurePolicy().handler()));
  }

  private static Duration checkRange(Duration min, String name, Duration time) {
    if (time.compareTo(min) < 0 || time.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(
          "a " + name + " must be between " + min.toMillis() + " ms and 12 hours, not " + time);
    }
    return time;
  }

  /** Returns the group's subscription, which in pull mode includes the retry topic. */
  ConsumerGroupSpec consumerGroupSpec() {
    return groupWithRetries;
  }

  boolean isPop() {
    return settings.group.mode() == ConsumerGroupSpec.ConsumeMode.POP;
  }

  /** Returns the name of the consumer group. */
  public String group() {
    return settings.group.name();
  }

  /** Returns the subscribed topics. */
  public List<String> topics() {
    return settings.group.subscriptionFilters().stream().map(SubscriptionFilter::topic).toList();
  }

  /** Throws {@link IllegalArgumentException} unless a listener may have batches of this size. */
  public void checkBatchSize(int size) {
    int limit = isPop() ? MAX_POP_BATCH_SIZE : MAX_PULL_BATCH_SIZE;
    if (size < 1 || size > limit) {
      throw new IllegalArgumentException(
          "the batch size of this listener must be 1 to " + limit + " messages, not " + size);
    }
  }

  /** Whether {@link #broadcast} was called. */
  public boolean isBroadcast() {
    return settings.group.mode() == ConsumerGroupSpec.ConsumeMode.BROADCAST;
  }

  FailurePolicy failurePolicy() {
    return settings.failurePolicy;
  }

  boolean isOrdered() {
    return settings.order == KeyOrder.KEY_OR_QUEUE;
  }

  /** See {@link Wire#inQueueOrder}. */
  Listening inQueueOrder() {
    return ordered().with(it -> it.ordersWholeQueues = true);
  }

  boolean ordersWholeQueues() {
    return settings.ordersWholeQueues;
  }

  boolean sendsReports() {
    return !isBroadcast() && !ordersWholeQueues();
  }

  KeyOrder order() {
    return settings.order;
  }

  Duration callTimeout() {
    return settings.timeout;
  }

  /**
   * Whether a dead letter blocks its key, if the application has or has not given up explicitly.
   */
  boolean blocksKey(boolean givenUp) {
    return settings.keyWaits.orElse(!givenUp && !settings.limitsAttempts);
  }

  CallGate.Rules gateRules() {
    return new CallGate.Rules(toString(), settings.rate, settings.pauseOn);
  }

  int threads() {
    return settings.threads;
  }

  Duration leaseTime() {
    return settings.lease;
  }

  /**
   * Returns the configured backoff after this attempt, counted from 1, or empty if the application
   * configured none.
   */
  Optional<Duration> backoffAfter(int attempt) {
    return failurePolicy().backoffs().isEmpty()
        ? Optional.empty()
        : Optional.of(nth(failurePolicy().backoffs(), attempt));
  }

  /** Returns the default backoff of ordered consumption, or empty if the group's applies. */
  Optional<Duration> defaultBackoffAfter(int attempt) {
    return isOrdered() ? Optional.of(nth(ORDERED_BACKOFFS, attempt)) : Optional.empty();
  }

  private static Duration nth(List<Duration> pauses, int attempt) {
    return pauses.get(Math.max(1, Math.min(attempt, pauses.size())) - 1);
  }

  @Override
  public String toString() {
    return settings.group.toString();
  }
}
