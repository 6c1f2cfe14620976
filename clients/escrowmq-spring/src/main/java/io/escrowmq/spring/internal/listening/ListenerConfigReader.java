package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.light.internal.TopicNames;
import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.CallDurations;
import io.escrowmq.spring.internal.client.CallRate;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * Reads and validates a listener's annotation.
 *
 * @param resolve replaces placeholders with their values
 * @param defaults the values for attributes that are not set
 */
record ListenerConfigReader(UnaryOperator<String> resolve, ListenerDefaults defaults) {

  /** The maximum number of messages that a server returns for one pull. */
  private static final int MAX_BATCH = 1_024;

  private static final int MAX_CONCURRENCY = 1_024;

  static final String DEAD_LETTERS = "%DLQ%";
  static final String DEAD_LETTERS_GROUP = "-dead-letters";

  /** Returns the configuration of a listener. */
  ListenerConfig of(EscrowListener listener, Method method) {
    List<String> topics = splitList(listener.topic());
    rejectIf(topics.isEmpty(), "topic of " + method + " is empty", "Specify a topic.");
    String group = resolved(listener.group());
    rejectIf(
        group.isEmpty(),
        "group of " + method + " is empty",
        "Specify a group that no other listener uses: the server tracks progress by group.");
    topics.forEach(topic -> checkName("The topic of " + method, topic));
    checkName("The group of " + method, group);
    ListenerConfig.DeliveryMode deliveryMode =
        new ListenerConfig.DeliveryMode(
            order(listener, method),
            blocking(listener),
            listener.broadcast(),
            listener.byPriority(),
            concurrency(listener, method),
            number("batch", "", listener.batch(), MAX_BATCH, method),
            listener.shareTransaction(),
            virtualThreads());
    rejectIf(
        listener.byPriority() && (listener.ordered() || listener.broadcast()),
        method + " has byPriority together with ordered or broadcast",
        "Remove byPriority: such a listener reads every queue in its own order.");
    rejectIf(
        listener.shareTransaction() && deliveryMode.batch() > 1,
        method + " has both shareTransaction and batch",
        "Remove shareTransaction: the messages of a batch always share a transaction.");
    List<String> names = names(listener, method);
    return new ListenerConfig(
        topics.stream().distinct().map(topic -> selection(topic, listener, method)).toList(),
        names,
        names.size() == 1 && TemporaryGroups.isTemporary(listener.group(), resolve),
        deliveryMode,
        attempts(listener, method),
        limits(listener, method),
        listener.autoStartup().isEmpty()
            ? defaults.autoStartup()
            : flag(resolved(listener.autoStartup()), method));
  }

  private static KeyOrder order(EscrowListener listener, Method method) {
    rejectIf(
        listener.unordered() && (listener.ordered() || listener.keyWaits()),
        method + " has unordered together with ordered or keyWaits",
        "Remove unordered to keep the order of each key, or remove the other attribute.");
    if (listener.ordered()) {
      return KeyOrder.KEY_OR_QUEUE;
    }
    return listener.unordered() ? KeyOrder.NONE : KeyOrder.KEY;
  }

  private static ListenerConfig.KeyBlocking blocking(EscrowListener listener) {
    if (listener.keyWaits()) {
      return ListenerConfig.KeyBlocking.ALWAYS;
    }
    return specifiesAttempts(listener)
        ? ListenerConfig.KeyBlocking.ONLY_PARTIAL_COMMITS
        : ListenerConfig.KeyBlocking.AFTER_LAST_ATTEMPT;
  }

  private ListenerConfig.CallLimits limits(EscrowListener listener, Method method) {
    Optional<Duration> timeout =
        parsed("timeout", listener.timeout(), CallDurations::parse, "30s or 2h", method);
    rejectIf(
        timeout.filter(it -> it.toMillis() < 1).isPresent(),
        "timeout of " + method + " is '" + resolved(listener.timeout()) + "'",
        "It must be 1 ms or more.");
    Optional<CallRate> rate =
        parsed("rate", listener.rate(), CallRate::parse, "5/s, 100/m or 1000/h", method);
    return new ListenerConfig.CallLimits(timeout, rate, List.of(listener.pauseOn()));
  }

  /** Returns empty if the attribute is not set. */
  private <T> Optional<T> parsed(
      String name, String text, Function<String, T> parser, String examples, Method method) {
    try {
      return Optional.of(resolved(text)).filter(it -> !it.isEmpty()).map(parser);
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          name + " of " + method + " is invalid: " + e.getMessage(),
          "Write it like " + examples + ".");
    }
  }

  /** Returns all names of a listener's group, oldest first. */
  List<String> names(EscrowListener listener, Method method) {
    List<String> former =
        Stream.of(listener.formerGroups()).flatMap(it -> splitList(it).stream()).toList();
    former.forEach(name -> checkName("A former group of " + method, name));
    return Stream.concat(former.stream(), Stream.of(resolved(listener.group()))).toList();
  }

  /**
   * Returns the configuration of a dead-letter listener.
   *
   * @param listeners the {@link #names} of each listener of the application
   */
  ListenerConfig of(EscrowDeadLetters deadLetters, List<List<String>> listeners) {
    String group = resolved(deadLetters.of());
    rejectIf(
        group.isEmpty(),
        "A method with @EscrowDeadLetters does not specify the listener's group",
        "Specify the group, for example: of = \"billing\".");
    checkName("The group of a method with @EscrowDeadLetters", group);
    List<String> names =
        listeners.stream().filter(it -> it.contains(group)).findFirst().orElse(List.of(group));
    return new ListenerConfig(
        List.of(SubscriptionFilter.all(DEAD_LETTERS + names.get(0))),
        names.stream().map(it -> it + DEAD_LETTERS_GROUP).toList(),
        names.size() == 1 && TemporaryGroups.isTemporary(deadLetters.of(), resolve),
        new ListenerConfig.DeliveryMode(
            KeyOrder.NONE,
            ListenerConfig.KeyBlocking.ONLY_PARTIAL_COMMITS,
            false,
            false,
            1,
            1,
            false,
            virtualThreads()),
        ListenerRetryPolicy.forDeadLetters(ListenerDefaults.NONE.attempts()),
        ListenerConfig.CallLimits.NONE,
        defaults.autoStartup());
  }

  /**
   * Rejects an invalid topic or group name. A listener would otherwise wait forever for a topic
   * that cannot exist.
   */
  private static void checkName(String description, String name) {
    rejectIf(
        !TopicNames.hasValidCharacters(name),
        description + " is '" + name + "', which is not a valid name",
        "Use only letters from A to Z, digits, - and _, and no dots, for example"
            + " payments-done.");
  }

  private SubscriptionFilter selection(String topic, EscrowListener listener, Method method) {
    String sql = resolved(listener.sql());
    String tags = resolved(listener.tags());
    rejectIf(
        !sql.isEmpty() && !tags.equals("*"),
        method + " filters by both tags and sql",
        "Use only one of them; in sql, refer to the tag as TAGS.");
    return sql.isEmpty()
        ? SubscriptionFilter.tags(topic, tags)
        : SubscriptionFilter.where(topic, sql);
  }

  private boolean virtualThreads() {
    String enabled = resolved("${spring.threads.virtual.enabled:false}");
    return enabled.matches("(?i)true|on|yes|1");
  }

  private int concurrency(EscrowListener listener, Method method) {
    boolean unset = listener.concurrency() == EscrowListener.DEFAULT_CONCURRENCY;
    int value = unset ? defaults.concurrency() : listener.concurrency();
    return number("concurrency", listener.concurrencyString(), value, MAX_CONCURRENCY, method);
  }

  private ListenerRetryPolicy attempts(EscrowListener listener, Method method) {
    rejectIf(
        listener.broadcast()
            && (specifiesAttempts(listener)
                || !listener.backOff().isEmpty()
                || listener.notRetried().length > 0
                || listener.keyWaits()),
        method + " receives broadcasts, which are never redelivered",
        "Remove attempts, backOff, notRetried and keyWaits.");
    List<Duration> pauses =
        splitList(listener.backOff()).stream().map(it -> pause(it, method)).toList();
    for (Duration pause : pauses) {
      String subject = "backOff of " + method + " has a delay of ";
      rejectIf(
          pause.compareTo(ListenerRetryPolicy.MIN_BACK_OFF) < 0,
          subject + pause.toMillis() + " ms",
          "The minimum delay before a redelivery is one second.");
    }
    return new ListenerRetryPolicy(
        maxAttempts(listener, method),
        pauses.isEmpty() ? defaults.backOff() : pauses,
        listener.notRetried().length == 0
            ? defaults.notRetried()
            : Arrays.asList(listener.notRetried()));
  }

  private static boolean specifiesAttempts(EscrowListener listener) {
    return listener.attempts() != EscrowListener.DEFAULT_ATTEMPTS
        || !listener.attemptsString().isEmpty();
  }

  private int maxAttempts(EscrowListener listener, Method method) {
    if (specifiesAttempts(listener)) {
      return number(
          "attempts", listener.attemptsString(), listener.attempts(), Integer.MAX_VALUE, method);
    }
    return listener.ordered() ? ListenerRetryPolicy.UNLIMITED : defaults.attempts();
  }

  private static Duration pause(String text, Method method) {
    try {
      return DurationFormatterUtils.detectAndParse(text);
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "backOff of " + method + " has the invalid delay '" + text + "'",
          "Write delays with a unit and separate them with commas: 1s, 30s, 5m.");
    }
  }

  /** Reads an attribute that is given as a text with placeholders, or else as a number. */
  private int number(String name, String text, int otherwise, int max, Method method) {
    String subject = name + " of " + method + " is ";
    try {
      int value = text.isEmpty() ? otherwise : Integer.parseInt(resolved(text));
      rejectIf(value < 1, subject + value, "It must be 1 or more.");
      rejectIf(value > max, subject + value, "It must be at most " + max + ".");
      return value;
    } catch (NumberFormatException e) {
      throw new SetupException(subject + "'" + resolved(text) + "'", "It must be a number.");
    }
  }

  private static boolean flag(String text, Method method) {
    boolean wanted = text.equalsIgnoreCase("true");
    rejectIf(
        !wanted && !text.equalsIgnoreCase("false"),
        "autoStartup of " + method + " is '" + text + "'",
        "It must be true or false.");
    return wanted;
  }

  private static void rejectIf(boolean invalid, String description, String remedy) {
    if (invalid) {
      throw new SetupException(description, remedy);
    }
  }

  private List<String> splitList(String text) {
    return Arrays.stream(resolved(text).split(",", -1))
        .map(String::strip)
        .filter(word -> !word.isEmpty())
        .toList();
  }

  private String resolved(String text) {
    return resolve.apply(text).strip();
  }
}
