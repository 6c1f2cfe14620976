package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.JointTransactions;
import io.escrowmq.tx.requests.Handle;
import io.escrowmq.tx.requests.JointMessage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The door of transactions of several messages: checks and encodes what is added to them, and
 * passes everything on. Non-blocking.
 */
final class JointSending implements JointServices {

  private final JointTransactions joint;
  private final Sending.Parts parts;
  private final SendChecks checks;
  private final StoredProperties properties;
  private final DeliveryTimes deliveryTimes;
  private final TimeSource time;

  JointSending(
      JointTransactions joint,
      Sending.Parts parts,
      TimeSource time,
      BrokerSettings settings,
      DeliveryTimes deliveryTimes) {
    this.joint = joint;
    this.parts = parts;
    this.time = time;
    this.checks = new SendChecks(settings, parts.ids(), parts.topics());
    this.properties = new StoredProperties(settings.cluster(), settings.region());
    this.deliveryTimes = deliveryTimes;
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return during(() -> {
      TopicNames.checkGroup(request.producerGroup());
      return joint.open(request);
    });
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return during(() -> {
      SendRequest message = request.message();
      if (TopicNames.isRetry(message.topic()) || TopicNames.isDeadLetter(message.topic())) {
        throw invalid(
            "a transaction cannot add to the retry or dead-letter topic " + message.topic(),
            "Send to the topic itself.",
            null);
      }
      checks.checkSize(message);
      SendRequest owned = Encoder.owned(message);
      TopicConfig topic = parts.topics().find(message.topic());
      CompletionStage<TopicConfig> found =
          topic != null ? CompletableFuture.completedFuture(topic) : parts.create(message);
      return found.thenCompose(there -> add(request, owned, there));
    });
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return during(() -> joint.end(request));
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    return during(() -> joint.view(transactionId, producerGroup));
  }

  private CompletionStage<Added> add(AddRequest request, SendRequest message, TopicConfig topic) {
    PropertyScan scan = new PropertyScan(message.propertiesText());
    if (scan.wantsTransaction()) {
      throw invalid(
          "a message with TRAN_MSG=true is a transaction of its own",
          "Add it without that property.",
          null);
    }
    checks.checkJointKind(topic, scan);
    QueueId queue = checks.queueFor(message, topic);
    String key = scan.uniqueKey == null ? parts.ids().uniqueKey() : scan.uniqueKey;
    long deliverAtMs = scan.wantsDelay() ? deliveryTimes.of(scan, time.nowMs()) : DeliveryTimes.NOW;
    Handle handle = JointTransactions.handle(request.transactionId());
    JointMessage held;
    try {
      String text = properties.of(message.propertiesText(), scan, key);
      held =
          new JointMessage(
              handle,
              message.producerGroup(),
              request.sequence(),
              queue,
              message.propertiesText(),
              message.body(),
              deliverAtMs,
              Transactions.committed(parts.encoder(), message, queue, text)
                  .withPreparedTransactionOffset(handle.a()));
    } catch (IllegalArgumentException e) {
      throw invalid("" + e.getMessage(), "Use several transactions, or fewer messages.", e);
    }
    int sizeBytes = held.message().size();
    parts.gate().enter(sizeBytes);
    CompletionStage<Added> adding;
    try {
      adding = joint.add(held);
    } catch (RuntimeException e) {
      parts.gate().leave(sizeBytes);
      throw e;
    }
    return adding
        .whenComplete((_, _) -> parts.gate().leave(sizeBytes))
        .thenApply(added -> {
          if (!added.repeated()) {
            parts.counters().flow.sent(queue.topic(), 1, sizeBytes);
          }
          return added;
        });
  }

  private <T> CompletionStage<T> during(Supplier<CompletionStage<T>> request) {
    return Failures.translateStage(() -> {
      parts.gate().checkOpen();
      return parts.gate().during(() -> Failures.unwrapped(request.get()));
    });
  }

  private static BrokerException invalid(
      String what, String remedy, @org.jspecify.annotations.Nullable Throwable cause) {
    return new BrokerException(ErrorCode.INVALID_PARAMETER, what, remedy, cause);
  }
}
