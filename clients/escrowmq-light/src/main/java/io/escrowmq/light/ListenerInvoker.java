package io.escrowmq.light;

import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.GroupDefaults;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.light.internal.receiving.DeliveryBuffer;
import io.escrowmq.light.internal.receiving.OrderScope;
import io.escrowmq.light.internal.receiving.ReaderSpec;
import io.escrowmq.light.internal.receiving.ReportedOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a subscription's listener and failure handler, and decides what becomes of the messages of
 * a failed call. Thread-safe.
 */
final class ListenerInvoker {

  private static final Logger log = LoggerFactory.getLogger(ListenerInvoker.class);

  /** The backoff before a local retry of a message that the broker did not take back. */
  private static final Duration LOCAL_RETRY_BACKOFF = Duration.ofSeconds(5);

  /** The longest lease of a broker, and so the longest delay that a listener can ask for. */
  private static final Duration MAX_DELAY = Duration.ofHours(12);

  /** The limit of a group whose broker does not state one. */
  private static final int DEFAULT_ATTEMPTS = 17;

  /** The attempts that the first crash of a call that runs alone costs. */
  private static final int ATTEMPTS_OF_CRASH = 3;

  static final String CRASHED =
      "the consumer's process ended during the call, and the message has used up its attempts";

  private final ClientContext clientContext;
  private final Listener<List<Received>> listener;
  private volatile Listening listening;
  private volatile GroupDefaults group = new GroupDefaults(false, OptionalInt.empty(), List.of());
  private boolean joined;

  ListenerInvoker(
      ClientContext clientContext, Listening listening, Listener<List<Received>> listener) {
    this.clientContext = clientContext;
    this.listening = listening;
    this.listener = listener;
  }

  Listening listening() {
    return listening;
  }

  /** Adopts the group's order once, before the first fetch, and its limits each time. */
  synchronized void onHeartbeat(InboundFrame response) {
    group = GroupDefaults.of(response);
    if (!joined) {
      joined = true;
      listening = listening.withDefaults(group);
    }
  }

  /** Returns the settings of a new reader, with a new id. */
  ReaderSpec newReader(Duration lease) {
    return new ReaderSpec(
        listening.consumerGroupSpec(),
        clientContext.idGenerator().next(),
        listening.order(),
        lease.toMillis(),
        listening.failurePolicy().attempts().orElse(listening.isOrdered() ? Integer.MAX_VALUE : 0),
        listening.blocksKey(false));
  }

  @Nullable OrderScope scopeOf(MessageView message, ServerChannel broker) {
    String key = listening.ordersWholeQueues() ? "" : message.orderingKey();
    return OrderScope.of(listening.order(), topicOf(message), broker.name(), message, key);
  }

  /** Returns the original topic of a retry copy, and otherwise the message's own. */
  private String topicOf(MessageView message) {
    boolean isCopy =
        message.topic().startsWith("%")
            && message.topic().equals(listening.consumerGroupSpec().retryTopic());
    return isCopy
        ? message.stored().property(PropertyCodec.RETRY_TOPIC).orElse(message.topic())
        : message.topic();
  }

  Received received(InFlightMessage message) {
    MessageView view = message.message();
    return new Received(view, topicOf(view), message.attempt(), message.origin());
  }

  Received received(MessageView message, Received.Origin origin) {
    return new Received(message, topicOf(message), 1 + message.earlierAttempts(), origin);
  }

  /** Calls the listener with an unmodifiable list, and clears an interrupt flag that it has set. */
  void call(List<Received> messages) throws Exception {
    boolean timed = clientContext.transport().hasEvents();
    long beforeNanos = timed ? clientContext.clock().nanos() : 0;
    boolean failed = true;
    try {
      listener.handle(messages);
      failed = false;
    } finally {
      Thread.interrupted();
      if (timed) {
        emitHandled(messages, clientContext.clock().nanos() - beforeNanos, failed);
      }
    }
  }

  private void emitHandled(List<Received> messages, long nanos, boolean failed) {
    String name = listening.consumerGroupSpec().name();
    clientContext
        .transport()
        .emit(it -> it.handled(messages.getFirst().topic(), name, messages.size(), nanos, failed));
  }

  private int attemptLimit(OptionalInt ofGroup) {
    return listening
        .failurePolicy()
        .attempts()
        .orElse(listening.isOrdered() ? Integer.MAX_VALUE : ofGroup.orElse(Integer.MAX_VALUE));
  }

  /** Whether crashes during the message's calls have used up its attempts. */
  boolean hasNoAttemptLeft(InFlightMessage message) {
    return exceedsLimit(message, 0);
  }

  /**
   * Whether the message becomes a dead letter without a call. A crash can follow a commit, so a
   * listener with an inbox first looks the message up, unless that crashes too.
   */
  boolean isDeadAfterCrashes(InFlightMessage message, boolean checksInbox) {
    return exceedsLimit(message, checksInbox ? ATTEMPTS_OF_CRASH : 0);
  }

  private boolean exceedsLimit(InFlightMessage message, int margin) {
    if (!message.isAlone()) {
      return false;
    }
    OptionalInt ofGroup = group.attempts();
    int attempt = message.attempt() - margin;
    boolean groupBinds = listening.isPop() && !listening.isOrdered();
    return attempt > attemptLimit(ofGroup)
        || (groupBinds && attempt > ofGroup.orElse(Integer.MAX_VALUE));
  }

  ReportedOutcome deadAfterCrashes(InFlightMessage message) {
    log.warn("{} makes {} a dead letter: {}", this, received(message), CRASHED);
    return new ReportedOutcome(
        ReportedOutcome.Kind.DEAD,
        0,
        new FailureSummary(CallAbortedException.class.getName(), CRASHED),
        listening.blocksKey(!message.hasKey()));
  }

  /**
   * Decides on the messages of a failed call. May block on the failure handler and on the broker.
   *
   * @param slow whether the call took so long that an operator may have skipped a message
   * @param dependencyDown whether the failure pauses the subscription
   * @return the action that settles each of the messages, which needs the pool's lock
   */
  Consumer<InFlightMessage> settlementOf(
      List<InFlightMessage> messages,
      Throwable failure,
      boolean slow,
      boolean dependencyDown,
      DeliveryBuffer<InFlightMessage> buffer) {
    if (messages.isEmpty() || (failure instanceof CallAbortedException it && !it.isTimeout())) {
      return buffer::giveBack;
    }
    Optional<RetryAfter> retryAfter = CauseChain.find(failure, RetryAfter.class);
    if (retryAfter.isPresent()) {
      return postponement(retryAfter.get().delay(), buffer);
    }
    if (dependencyDown) {
      return message -> {
        // The failed message and its successors must leave room for another key's probe.
        buffer.makeRoom(List.of(message), 0, true, clientContext.clock().nanos());
        retryLocally(Duration.ZERO, false, buffer).accept(message);
      };
    }
    if (messages.size() == 1) {
      return settlementOf(messages.getFirst(), failure, buffer);
    }
    log.warn(
        "{} failed on a batch of {} messages; retrying them one by one",
        this,
        messages.size(),
        failure);
    return message -> {
      message.repeat(false);
      if (slow) {
        message.requireConfirmation();
      }
      buffer.queue().putBack(message);
    };
  }

  private Consumer<InFlightMessage> postponement(
      Duration time, DeliveryBuffer<InFlightMessage> buffer) {
    return message -> {
      if (message.isReportable()) {
        buffer.report(message, ReportedOutcome.returned(delayMs(time)));
      } else {
        retryLocally(time, false, buffer).accept(message);
      }
    };
  }

  private static long delayMs(Duration time) {
    return (time.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : time).toMillis();
  }

  private Consumer<InFlightMessage> retryLocally(
      Duration time, boolean countsAttempt, DeliveryBuffer<InFlightMessage> buffer) {
    return message -> {
      message.repeat(countsAttempt);
      if (message.isOrdered()) {
        message.requireConfirmation();
      }
      long delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMs(time));
      buffer.backOff(message, clientContext.clock().nanos() + delayNanos);
    };
  }

  private Consumer<InFlightMessage> acknowledgement(DeliveryBuffer<InFlightMessage> buffer) {
    return message -> buffer.acknowledge(message, false, clientContext.clock().nanos());
  }

  private Consumer<InFlightMessage> settlementOf(
      InFlightMessage message, Throwable failure, DeliveryBuffer<InFlightMessage> buffer) {
    Verdict verdict = verdictOn(received(message), failure);
    if (verdict.kind() == Verdict.Kind.POSTPONE) {
      return postponement(verdict.pause().orElseThrow(), buffer);
    }
    if (verdict.kind() == Verdict.Kind.DONE) {
      return acknowledgement(buffer);
    }
    FailureSummary summary = FailureSummary.of(verdict.cause().orElse(failure));
    if (!message.isReportable()) {
      return settlementWithoutReports(message, verdict, summary, buffer);
    }
    if (usesRetryTopic(message)) {
      int level =
          isLast(message, verdict, OptionalInt.empty())
              ? DelayLevels.NEVER
              : levelOf(pauseAfter(message, verdict));
      if (sendBack(message, level, summary)) {
        return acknowledgement(buffer);
      }
    }
    ReportedOutcome outcome = outcomeOf(message, verdict, summary);
    return it -> buffer.report(it, outcome);
  }

  /**
   * A pulled dead letter uses the retry topic even after a long call. Only the history of a copy
   * separates the letter's own attempts from those that the message has had before.
   */
  private boolean usesRetryTopic(InFlightMessage message) {
    return !message.isOrdered()
        && (message.lease() == null
            || (!listening.isPop()
                && !message.isAlone()
                && topicOf(message.message()).startsWith("%DLQ%")));
  }

  private boolean isLast(InFlightMessage message, Verdict verdict, OptionalInt ofGroup) {
    return verdict.kind() == Verdict.Kind.DEAD_LETTER || message.attempt() >= attemptLimit(ofGroup);
  }

  /** Returns the backoff, unless it is left to the group. */
  private Optional<Duration> pauseAfter(InFlightMessage message, Verdict verdict) {
    int attempt = message.attempt();
    return verdict
        .pause()
        .or(() -> listening.backoffAfter(attempt))
        .or(() -> listening.defaultBackoffAfter(attempt));
  }

  private static int levelOf(Optional<Duration> pause) {
    return pause.map(DelayLevels::of).orElse(DelayLevels.DEFAULT);
  }

  private ReportedOutcome outcomeOf(
      InFlightMessage message, Verdict verdict, FailureSummary summary) {
    // A message without a key has nothing to block, except the queue of an ordered listener.
    boolean givenUp = verdict.kind() == Verdict.Kind.DEAD_LETTER || !message.hasKey();
    return new ReportedOutcome(
        isLast(message, verdict, OptionalInt.empty())
            ? ReportedOutcome.Kind.DEAD
            : ReportedOutcome.Kind.FAILED,
        pauseAfter(message, verdict)
            .map(ListenerInvoker::delayMs)
            .orElse(ReportedOutcome.GROUP_DELAY),
        summary,
        verdict.keyWaits().orElseGet(() -> listening.blocksKey(givenUp)));
  }

  /** For a broadcast, and for a broker that cannot let a key wait. The key then waits here. */
  private Consumer<InFlightMessage> settlementWithoutReports(
      InFlightMessage message,
      Verdict verdict,
      FailureSummary summary,
      DeliveryBuffer<InFlightMessage> buffer) {
    int attempt = message.attempt();
    boolean retriesHere = message.isOrdered() && !listening.isBroadcast();
    OptionalInt ofGroup = OptionalInt.of(group.attempts().orElse(DEFAULT_ATTEMPTS));
    if (isLast(message, verdict, retriesHere ? ofGroup : OptionalInt.empty())) {
      return listening.isBroadcast() || sendBack(message, DelayLevels.NEVER, summary)
          ? acknowledgement(buffer)
          : retryLocally(LOCAL_RETRY_BACKOFF, true, buffer);
    }
    Optional<Duration> pause = pauseAfter(message, verdict);
    if (retriesHere) {
      return retryLocally(pause.orElseGet(() -> group.backoffAfter(attempt)), true, buffer);
    }
    if (message instanceof LeasedMessage leased) {
      return it -> {
        leased.retryLater(
            pause.orElseGet(() -> group.backoffAfter(attempt)), summary, pause.isEmpty());
        buffer.forget(it);
      };
    }
    return !listening.isBroadcast() && sendBack(message, levelOf(pause), summary)
        ? acknowledgement(buffer)
        : retryLocally(pause.orElse(LOCAL_RETRY_BACKOFF), true, buffer);
  }

  private Verdict verdictOn(Received message, Throwable failure) {
    Optional<FailureHandler> handler = listening.failurePolicy().handler();
    try {
      if (handler.isPresent()) {
        return Objects.requireNonNull(
            handler.get().failed(message, failure), "the failure handler returned null");
      }
    } catch (RuntimeException | Error e) { // any exception from application code
      log.error("The failure handler of {} threw an exception", listening, e);
    } finally {
      // With the flag set, the thread would treat a send-back that succeeds as failed.
      Thread.interrupted();
    }
    log.warn("{} failed on {}, attempt {}", this, message, message.attempt(), failure);
    return listening.isBroadcast() ? Verdict.done() : Verdict.retry();
  }

  /**
   * Sends a failed message back to the broker for a retry or as a dead letter, and waits. Returns
   * false if the broker did not take the message.
   */
  private boolean sendBack(
      InFlightMessage inFlightMessage, int delayLevel, FailureSummary failure) {
    inFlightMessage.beforeSendBack();
    int attempt = inFlightMessage.attempt();
    StoredMessage message = inFlightMessage.message().stored();
    OptionalInt maxAttempts = listening.failurePolicy().attempts();
    boolean isLast = attempt >= maxAttempts.orElse(Integer.MAX_VALUE);
    OutboundRequest back =
        listening.consumerGroupSpec().sendBack(message, delayLevel, attempt, failure);
    maxAttempts.ifPresent(limit -> back.with("maxReconsumeTimes", limit - 1));
    try {
      // A send-back names the message by its position in the broker's store. Send the whole message
      // instead in two cases. First, if this is the last attempt and the broker has not counted the
      // local retries before it. Second, if the send-back fails, which may mean that the broker has
      // deleted the message.
      if ((isLast && attempt > message.earlierAttempts() + 1)
          || send(inFlightMessage, back, Set.of(ProtocolCodes.SYSTEM_ERROR)).code()
              != ProtocolCodes.SUCCESS) {
        send(
            inFlightMessage,
            listening.consumerGroupSpec().copy(message, delayLevel, attempt, maxAttempts, failure),
            Set.of());
      }
      return true;
    } catch (ClientException e) {
      log.warn("{}; the message is retried without a copy", e.getMessage());
      return false;
    }
  }

  private InboundFrame send(
      InFlightMessage inFlightMessage, OutboundRequest request, Set<Integer> acceptedCodes) {
    String description = "sending back message " + inFlightMessage.message().stored().id();
    return ClientFutures.await(
        clientContext.send(inFlightMessage.broker(), request, description, acceptedCodes),
        () -> description);
  }

  @Override
  public String toString() {
    return "The listener of " + listening;
  }
}
