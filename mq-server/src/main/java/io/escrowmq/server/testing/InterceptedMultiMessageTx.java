package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.util.concurrent.CompletionStage;

/** Passes the requests of multi-message transactions through the {@link RequestInterceptor}. */
final class InterceptedMultiMessageTx implements JointServices {
  private final JointServices transactions;
  private final RequestInterceptor interceptor;

  InterceptedMultiMessageTx(JointServices transactions, RequestInterceptor interceptor) {
    this.transactions = transactions;
    this.interceptor = interceptor;
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return interceptor.observe(
        request.producerGroup() + " opens the transaction " + request.key(),
        () -> transactions.open(request));
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return interceptor.send(
        request.transactionId() + " holds: " + EventDescriptions.sent(request.message()),
        () -> transactions.add(request));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return interceptor.decision(describe(request), () -> transactions.end(request));
  }

  @Override
  public CompletionStage<Ended> endDeferrable(EndRequest request) {
    return interceptor.decision(describe(request), () -> transactions.endDeferrable(request));
  }

  @Override
  public CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
    // Open first, so that the time line shows the id that the decision names.
    KeyedAddRequest copy = request.withCopiedBody();
    return open(copy.opening())
        .thenCompose(opened ->
            interceptor.send(
                opened.transactionId() + " holds: " + EventDescriptions.sent(copy.message()),
                () -> transactions.addByKey(copy)));
  }

  @Override
  public CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
    return transactions.undecidedKeys(query);
  }

  @Override
  public CompletionStage<Opened> openRouted(OpenRequest request) {
    return transactions.openRouted(request);
  }

  @Override
  public TransactionMoves moves() {
    return transactions.moves();
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    return transactions.view(transactionId, producerGroup);
  }

  private static String describe(EndRequest request) {
    return EventDescriptions.decided(
        request.producerGroup(), request.decision(), request.transactionId(), request.fromCheck());
  }
}
