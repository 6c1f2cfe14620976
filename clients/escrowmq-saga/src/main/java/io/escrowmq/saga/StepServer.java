package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.receiver.InboxSubscription;
import io.escrowmq.receiver.internal.CheckpointedGroup;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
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

  private volatile String application = "";
  private volatile @Nullable SagaOutbox outbox;

  StepServer(EscrowClient client, PayloadCodec payloadCodec) {
    this.client = client;
    this.payloadCodec = payloadCodec;
    this.pendingAnswers = new PendingAnswers(this::sendReply);
  }

  private void sendReply(Connection transaction, String broker, String reply) throws SQLException {
    Outgoing message = Outgoing.to(Saga.TOPIC, reply);
    SagaOutbox table = outbox;
    if (table == null) {
      new Wire(client).sendTo(broker, message);
    } else {
      table.send(transaction, message);
    }
  }

  void setOutbox(SagaOutbox table) {
    outbox = table;
  }

  Optional<SagaOutbox> outbox() {
    return Optional.ofNullable(outbox);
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
            attempt -> compose(saga, attempt.command()), StepRetryPolicy.DEFAULT, interceptors),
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

  StepParticipant register(Step<?, ?> step, Optional<LocalTransactions> database) {
    StepParticipant participant = new StepParticipant(step, database, payloadCodec);
    participants.put(step.name(), participant);
    return participant;
  }

  Subscription serve(Step<?, ?> step, Optional<LocalTransactions> database) {
    StepParticipant participant = register(step, database);
    return listen(
        step.configure(commandsIn(step.name())),
        new CommandProcessor(participant, step.retryPolicy(), interceptors),
        Optional.of(new ServiceIdentity(database)),
        database);
  }

  InboxSubscription serveWithCheckpoints(Step<?, ?> step, LocalTransactions database) {
    Map<String, DataSource> tenants = Map.of("", database.dataSource());
    // Validates the step, and accepts its answers while the supervisor waits for a broker.
    StepParticipant _ = register(step, Optional.of(database));
    return InboxSubscription.supervised(
        new CheckpointedGroup(() -> client, application, step.name(), List.of(step.name())),
        new CheckpointDatabase(database.fence().schema(), ProcessedRows.STEPS, () -> tenants),
        null,
        session ->
            serve(
                step,
                Optional.of(
                    new CheckpointedTransactions(
                        database, session, (_, connection) -> connection))));
  }

  /**
   * Reads by queue, in a group that has the topic's name. An undo must not wait for a postponed
   * command, so there is no order.
   */
  private static Listening commandsIn(String topic) {
    return Wire.listening(
            new ConsumerGroupSpec(
                topic, ConsumerGroupSpec.ConsumeMode.PULL, List.of(SubscriptionFilter.all(topic))))
        .unordered()
        .timeout(StepRetryPolicy.MAX_DURATION)
        .retryAfter(RETRY_DELAYS);
  }

  private Subscription listen(
      Listening listening,
      CommandProcessor processor,
      Optional<ServiceIdentity> identity,
      Optional<LocalTransactions> database) {
    CommandReceiver receiver =
        new CommandReceiver(
            processor,
            identity,
            database.orElse(null) instanceof CheckpointedTransactions it ? it : null);
    return receiver.listen(listening);
  }

  /** Receives the commands of one subscription. */
  private final class CommandReceiver {
    private final CommandProcessor processor;
    private final Optional<ServiceIdentity> identity;
    private final @Nullable CheckpointedTransactions checkpointed;

    CommandReceiver(
        CommandProcessor processor,
        Optional<ServiceIdentity> identity,
        @Nullable CheckpointedTransactions checkpointed) {
      this.processor = processor;
      this.identity = identity;
      this.checkpointed = checkpointed;
    }

    Subscription listen(Listening listening) {
      return checkpointed == null
          ? client.listen(listening.onFailure(this::onFailure), this::receive)
          : checkpointed.listen(client, listening, this::onFailure, this::receive);
    }

    private void receive(Received message) {
      identity.ifPresent(ServiceIdentity::resolve);
      process(message, (command, replies) -> processor.process(message, command, replies));
    }

    private Verdict onFailure(Received message, Throwable failure) {
      // The client passes an exception of pauseOn only if other commands succeed meanwhile.
      if (failure instanceof CallAbortedException || processor.retryPolicy().postpones(failure)) {
        try {
          process(
              message,
              (command, replies) -> processor.processFailure(message, command, failure, replies));
          return Verdict.done();
        } catch (RuntimeException e) {
          failure.addSuppressed(e);
        }
      }
      log.warn("The command in {} is retried", message, failure);
      return Verdict.retry();
    }

    private void process(
        Received message, BiPredicate<JsonMembers, Consumer<StepReply>> processing) {
      JsonMembers command = JsonMembers.of(message.text());
      Consumer<StepReply> replies =
          reply -> {
            StepReply signed = identity.map(it -> it.sign(reply, application)).orElse(reply);
            Wire.sendBeside(message, Outgoing.to(Saga.TOPIC, signed.to(command)));
          };
      if (checkpointed == null) {
        boolean _ = processing.test(command, replies);
      } else {
        checkpointed.process(message, command.text("id"), () -> processing.test(command, replies));
      }
    }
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
