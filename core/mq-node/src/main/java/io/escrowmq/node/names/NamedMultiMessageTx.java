package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** Multi-message transactions for one name's share of the queues. */
final class NamedMultiMessageTx implements JointServices {

  private final BrokerServices broker;
  private final QueueNumberMapping queueNumberMapping;
  private final UnaryOperator<SendRequest> inner;

  /** Creates an instance. {@code inner} translates a request for the underlying broker. */
  NamedMultiMessageTx(
      BrokerServices broker,
      QueueNumberMapping queueNumberMapping,
      UnaryOperator<SendRequest> inner) {
    this.broker = broker;
    this.queueNumberMapping = queueNumberMapping;
    this.inner = inner;
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return joint().open(request);
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return joint()
        .add(
            new AddRequest(
                request.transactionId(), request.sequence(), inner.apply(request.message())))
        .thenApply(
            added -> new Added(queueNumberMapping.toExternal(added.queue()), added.repeated()));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return joint().end(request);
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    return joint()
        .view(transactionId, producerGroup)
        .thenApply(view ->
            new View(
                view.state(),
                view.messages().stream()
                    .map(held ->
                        new Held(
                            held.sequence(),
                            held.topic(),
                            queueNumberMapping.toExternal(held.queue()),
                            held.deliverAtMs()))
                    .toList()));
  }

  private JointServices joint() {
    return broker.sending().multiMessageTransactions();
  }
}
