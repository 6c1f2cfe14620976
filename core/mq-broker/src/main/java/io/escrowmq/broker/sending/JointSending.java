package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.tx.JointTransactions;
import io.escrowmq.tx.requests.Handle;
import io.escrowmq.tx.requests.JointMessage;
import java.util.concurrent.CompletionStage;

/**
 * The entry point of multi-message transactions. Validates and encodes the messages that are added, and forwards all requests to the coordinator. Non-blocking.
 */
final class JointSending implements JointServices {

  private final JointTransactions joint;
  private final MessageAdmission admission;
  private final Gate gate;
  private final Counters counters;

  JointSending(JointTransactions joint, MessageAdmission admission, Gate gate, Counters counters) {
    this.joint = joint;
    this.admission = admission;
    this.gate = gate;
    this.counters = counters;
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return gate.serve(() -> {
      TopicNames.checkGroup(request.producerGroup());
      return joint.open(request);
    });
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return gate.serve(() ->
        admission.withTopic(
            request.message(),
            SendOrigin.TRANSACTION,
            (valid, topic) -> add(request, admission.admit(valid, topic, SendOrigin.TRANSACTION))));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return gate.serve(() -> joint.end(request));
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    return gate.serve(() -> joint.view(transactionId, producerGroup));
  }

  private CompletionStage<Added> add(AddRequest request, AdmittedMessage admitted) {
    SendRequest message = Encoder.owned(admitted.request());
    QueueId queue = admitted.queue();
    Handle handle = JointTransactions.handle(request.transactionId());
    JointMessage held;
    try {
      held =
          new JointMessage(
              handle,
              message.producerGroup(),
              request.sequence(),
              queue,
              message.propertiesText(),
              message.body(),
              admitted.deliverAtMs(),
              Transactions.committed(admitted, admitted.propertiesText())
                  .withPreparedTransactionOffset(handle.a()));
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "" + e.getMessage(),
          "Use several transactions, or fewer messages.",
          e);
    }
    int sizeBytes = held.message().size();
    gate.enter(sizeBytes);
    CompletionStage<Added> adding;
    try {
      adding = joint.add(held);
    } catch (RuntimeException e) {
      gate.leave(sizeBytes);
      throw e;
    }
    return adding
        .whenComplete((_, _) -> gate.leave(sizeBytes))
        .thenApply(added -> {
          if (!added.repeated()) {
            counters.sent(queue.topic(), 1, sizeBytes);
          }
          return added;
        });
  }
}
