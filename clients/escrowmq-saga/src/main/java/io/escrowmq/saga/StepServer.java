package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects steps and the functions of sagas to a client: receives their commands, and sends their
 * replies. A command is acknowledged after its reply is sent. Thread-safe.
 */
final class StepServer {
  private static final Logger log = LoggerFactory.getLogger(StepServer.class);

  /** The retry delays for a command whose reply no server accepted. */
  private static final Duration[] RETRY_DELAYS = {
    Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofSeconds(30)
  };

  private final EscrowClient client;
  private final PayloadCodec payloadCodec;
  private final PendingAnswers pendingAnswers;
  private final Map<String, StepParticipant> participants = new ConcurrentHashMap<>();
  private final List<StepInterceptor> interceptors = new CopyOnWriteArrayList<>();

  /**
   * Schedules the timeouts of attempts. The executor needs no shutdown, because its thread ends
   * when idle.
   */
  private final ScheduledThreadPoolExecutor timeouts =
      new ScheduledThreadPoolExecutor(1, StepServer::daemon);

  private volatile String application = "";

  StepServer(EscrowClient client, PayloadCodec payloadCodec) {
    this.client = client;
    this.payloadCodec = payloadCodec;
    this.pendingAnswers =
        new PendingAnswers(
            (broker, reply) -> new Wire(client).sendTo(broker, Outgoing.to(Saga.TOPIC, reply)));
    timeouts.setRemoveOnCancelPolicy(true);
    timeouts.setKeepAliveTime(10, TimeUnit.SECONDS);
    timeouts.allowCoreThreadTimeOut(true);
  }

  void addInterceptor(StepInterceptor interceptor) {
    interceptors.add(interceptor);
  }

  void setApplication(String name) {
    application = name;
  }

  Subscription serve(Saga<?> saga) {
    String topic = saga.composeTopic();
    return listen(
        commandsIn(topic),
        new CommandProcessor(
            attempt -> compose(saga, attempt.command()),
            StepRetryPolicy.DEFAULT,
            interceptors,
            this::schedule),
        Optional.empty(),
        Optional.empty());
  }

  private StepReply compose(Saga<?> saga, JsonMembers request) {
    try {
      return saga.compose(request, payloadCodec);
    } catch (RuntimeException e) {
      String reason = StepRetryPolicy.DEFAULT.refusalIn(e).orElseThrow(() -> e);
      return StepReply.refused(StepReply.reason(reason), false);
    }
  }

  Subscription serve(Step<?, ?> step, Optional<LocalTransactions> database) {
    StepParticipant participant = new StepParticipant(step, database, payloadCodec);
    participants.put(step.name(), participant);
    return listen(
        commandsIn(step.name()).concurrency(step.threads()),
        new CommandProcessor(participant::answer, step.retryPolicy(), interceptors, this::schedule),
        Optional.of(new ServiceIdentity(database)),
        database);
  }

  /** Reads by queue, in a group that has the topic's name and keeps its unfinished commands. */
  private static Listening commandsIn(String topic) {
    return Wire.listening(
        new ConsumerGroupSpec(
            topic,
            ConsumerGroupSpec.ConsumeMode.PULL,
            List.of(SubscriptionFilter.all(topic)),
            true));
  }

  private Subscription listen(
      Listening listening,
      CommandProcessor processor,
      Optional<ServiceIdentity> identity,
      Optional<LocalTransactions> database) {
    Listening byQueue = listening.retryAfter(RETRY_DELAYS);
    if (database.orElse(null) instanceof CheckpointedTransactions checkpointed) {
      return checkpointed.listen(
          client,
          byQueue,
          message -> {
            JsonMembers command = JsonMembers.of(message.text());
            checkpointed.process(
                message, command.text("id"), () -> process(message, command, processor, identity));
          });
    }
    return client.listen(
        byQueue, message -> process(message, JsonMembers.of(message.text()), processor, identity));
  }

  private boolean process(
      Received message,
      JsonMembers command,
      CommandProcessor processor,
      Optional<ServiceIdentity> identity) {
    identity.ifPresent(ServiceIdentity::resolve);
    return processor.process(
        message,
        command,
        reply -> {
          StepReply signed = identity.map(it -> it.sign(reply, application)).orElse(reply);
          Wire.sendBeside(message, Outgoing.to(Saga.TOPIC, signed.to(command)));
        });
  }

  /**
   * Runs a task after a delay, and returns the action that cancels the task. Each task gets its own
   * thread, because it may wait for a database or a broker.
   */
  private Runnable schedule(Duration delay, Runnable task) {
    Future<?> scheduled =
        timeouts.schedule(() -> daemon(task).start(), delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> scheduled.cancel(false);
  }

  private static Thread daemon(Runnable task) {
    Thread thread = DaemonThreads.factory("step-timeout").newThread(task);
    thread.setUncaughtExceptionHandler(
        (failed, e) -> log.warn("A timeout is reported only when its attempt returns", e));
    return thread;
  }

  /**
   * Answers a waiting step.
   *
   * @param connection the caller's transaction; null to use the step's database
   */
  AnswerOutcome answer(@Nullable Connection connection, String token, @Nullable Object answer)
      throws SQLException {
    return decide(
        connection,
        token,
        functions -> new Fence.Row(Fence.State.DONE, functions.writeLaterAnswer(answer)));
  }

  /** Refuses a waiting step; see {@link #answer}. */
  AnswerOutcome refuse(@Nullable Connection connection, String token, String reason)
      throws SQLException {
    return decide(
        connection,
        token,
        functions -> new Fence.Row(Fence.State.DECLINED, StepReply.reason(reason)));
  }

  private AnswerOutcome decide(
      @Nullable Connection connection,
      String text,
      Function<StepFunctions<?, ?>, Fence.Row> decision)
      throws SQLException {
    AnswerToken token = AnswerToken.parse(text);
    StepParticipant participant = participants.get(token.step());
    if (participant == null || participant.database().isEmpty()) {
      throw new IllegalStateException(
          "this instance does not serve step "
              + token.step()
              + " with a database: answer the step in the application that serves it");
    }
    Fence.Row row = decision.apply(participant.functions());
    if (connection != null) {
      return decide(participant, connection, token, row);
    }
    try {
      return participant.database().get().run(own -> decide(participant, own, token, row));
    } catch (SQLException | RuntimeException e) {
      throw e;
    } catch (Exception e) { // any exception from the application's transaction manager
      throw new SQLException("the answer of step " + token.step() + " was not committed", e);
    }
  }

  private AnswerOutcome decide(
      StepParticipant participant, Connection connection, AnswerToken token, Fence.Row row)
      throws SQLException {
    // The answer may arrive before the step's own transaction has committed, so wait for that
    // transaction.
    participant.awaitFirstAttempt(connection, token.id());
    return pendingAnswers.decide(participant.fence(), connection, token, row);
  }
}
