package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.Outcome;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSender;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.FetchedMessage;
import io.openmessaging.api.Message;
import io.openmessaging.api.SendResult;
import io.openmessaging.api.TransactionalResult;
import io.openmessaging.api.transaction.GenericLocalTransactionChecker;
import io.openmessaging.api.transaction.GenericLocalTransactionExecuter;
import io.openmessaging.api.transaction.LocalTransactionChecker;
import io.openmessaging.api.transaction.LocalTransactionExecuter;
import io.openmessaging.api.transaction.TransactionProducer;
import io.openmessaging.api.transaction.TransactionStatus;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends transactional messages. Thread-safe. */
final class EscrowTransactionProducer extends PubSubProducerBase implements TransactionProducer {

  private static final Logger log = LoggerFactory.getLogger(EscrowTransactionProducer.class);

  private final @Nullable LocalTransactionChecker globalChecker;
  private final Map<String, Checker> byTopic = new ConcurrentHashMap<>();

  /**
   * The checker that answers the check-backs of one topic.
   *
   * @param applicationChecker the application's checker object, whose class determines the default
   *     producer group
   */
  private record Checker(
      Object applicationChecker, Function<FetchedMessage, TransactionStatus> answer) {}

  EscrowTransactionProducer(
      DriverSettings settings,
      DriverPayloadCodec driverPayloadCodec,
      @Nullable LocalTransactionChecker globalChecker) {
    super(settings, driverPayloadCodec);
    this.globalChecker = globalChecker;
  }

  @Override
  DriverSender open() {
    Object first =
        globalChecker != null
            ? globalChecker
            : byTopic.values().stream().map(Checker::applicationChecker).findFirst().orElse(null);
    if (first == null && settings().producerId().isEmpty()) {
      throw new DriverException(
          DriverErrorCode.BAD_SETTING,
          "the transaction producer has neither a group id nor a checker: set the property"
              + " GROUP_ID, or register a checker before start()");
    }
    return open(settings().producerGroup(first), this::check);
  }

  @Override
  public SendResult send(Message message, LocalTransactionExecuter executer, Object argument) {
    return execute(message, () -> executer.execute(message, argument));
  }

  @Override
  public <T> SendResult send(
      Message message, GenericLocalTransactionExecuter<T> executer, Object argument) {
    return execute(
        message,
        () ->
            executer.execute(
                MessageMapping.toGenericMessage(
                    message, driverPayloadCodec(), executer.payloadClass()),
                argument));
  }

  /**
   * Sends the half message, runs the local transaction, and sends its decision. If the local
   * transaction throws, no decision is sent, and a check-back resolves the transaction.
   */
  private SendResult execute(Message message, Supplier<TransactionStatus> localTransaction) {
    TransactionalResult result = prepare(message);
    switch (localTransaction.get()) {
      case CommitTransaction -> result.commit();
      case RollbackTransaction -> result.rollback();
      case Unknow ->
          log.debug("The outcome of message {} is left to a check-back", result.getMessageId());
    }
    return result;
  }

  @Override
  public TransactionalResult prepare(Message message) {
    return PubSubExceptions.translated(() -> {
      var held = running().hold(MessageMapping.toServer(message));
      return MessageMapping.stored(message, held.id(), new PreparedMessageResult(held));
    });
  }

  @Override
  public <T> boolean registerGenericLocalTransactionChecker(
      String topic, GenericLocalTransactionChecker<T> checker) {
    return register(
        topic,
        new Checker(
            checker,
            message ->
                checker.check(
                    MessageMapping.received(
                        message, driverPayloadCodec(), checker.payloadClass()))));
  }

  @Override
  public boolean registerLocalTransactionChecker(String topic, LocalTransactionChecker checker) {
    return register(
        topic, new Checker(checker, message -> checker.check(MessageMapping.received(message))));
  }

  /**
   * Registers a checker, unless the topic already has one or the producer has a checker for all
   * topics.
   */
  private boolean register(String topic, Checker checker) {
    return globalChecker == null && byTopic.putIfAbsent(topic, checker) == null;
  }

  private Outcome check(FetchedMessage message) {
    Checker checker = byTopic.get(message.topic());
    TransactionStatus status = TransactionStatus.Unknow;
    if (globalChecker != null) {
      status = globalChecker.check(MessageMapping.received(message));
    } else if (checker != null) {
      status = checker.answer().apply(message);
    } else {
      log.warn(
          "Received a check-back for a message to {}, but no checker is registered for that"
              + " topic",
          message.topic());
    }
    return switch (status) {
      case CommitTransaction -> Outcome.COMMIT;
      case RollbackTransaction -> Outcome.ROLLBACK;
      case Unknow -> Outcome.UNKNOWN;
    };
  }
}
