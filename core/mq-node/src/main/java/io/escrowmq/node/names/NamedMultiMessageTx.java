package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** Multi-message transactions under one of a broker's names, with translated queue numbers. */
final class NamedMultiMessageTx implements JointServices {

  private final BrokerServices broker;
  private final QueueNumberMapping queueNumberMapping;

  /** Translates a send request for the underlying broker. */
  private final UnaryOperator<SendRequest> toInternal;

  NamedMultiMessageTx(
      BrokerServices broker,
      QueueNumberMapping queueNumberMapping,
      UnaryOperator<SendRequest> toInternal) {
    this.broker = broker;
    this.queueNumberMapping = queueNumberMapping;
    this.toInternal = toInternal;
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
                request.transactionId(), request.sequence(), toInternal.apply(request.message())))
        .thenApply(this::toExternal);
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return joint().end(request);
  }

  @Override
  public CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
    return joint()
        .addByKey(
            new KeyedAddRequest(
                request.key(),
                request.clientId(),
                request.sequence(),
                request.ordered(),
                toInternal.apply(request.message())))
        .thenApply(it -> new KeyedAdded(it.transactionId(), toExternal(it.added()), it.ordered()));
  }

  @Override
  public CompletionStage<Ended> endDeferrable(EndRequest request) {
    return joint().endDeferrable(request);
  }

  @Override
  public CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
    return joint().undecidedKeys(query);
  }

  @Override
  public CompletionStage<Opened> openRouted(OpenRequest request) {
    return joint().openRouted(request);
  }

  @Override
  public TransactionMoves moves() {
    return joint().moves();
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

  private Added toExternal(Added added) {
    return new Added(queueNumberMapping.toExternal(added.queue()), added.repeated());
  }
}
