package io.escrowmq.server.testing;

import static io.escrowmq.server.testing.EventDescriptions.sent;
import static io.escrowmq.server.testing.EventDescriptions.sentInRecordBatches;
import static io.escrowmq.server.testing.EventDescriptions.sentTogether;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ManualSends;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TransactionServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Passes every send of a test server through the {@link RequestInterceptor}. */
final class InterceptedSending implements SendServices {
  private final SendServices sending;
  private final RequestInterceptor interceptor;

  InterceptedSending(SendServices sending, RequestInterceptor interceptor) {
    this.sending = sending;
    this.interceptor = interceptor;
  }

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return interceptor.send(sent(request), () -> sending.send(request));
  }

  @Override
  public SendPipeline pipeline() {
    SendPipeline pipeline = sending.pipeline();
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        return interceptor.send(sent(request), () -> pipeline.send(request));
      }

      @Override
      public void flush() {
        pipeline.flush();
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return interceptor.send(sent(request), () -> sending.sendByHand(request));
  }

  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return interceptor.send(sent(request), () -> sending.sendOnce(request, key));
  }

  @Override
  public RepeatableSends repeatable() {
    RepeatableSends repeatable = sending.repeatable();
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return interceptor.send(sent(request), () -> repeatable.send(request, repeated));
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        return interceptor.splittableSend(
            sentInRecordBatches(request), () -> repeatable.sendRecordBatches(request, repeated));
      }
    };
  }

  @Override
  public void check(SendRequest request) {
    sending.check(request);
  }

  @Override
  public ManualSends manual() {
    return new ManualSends.Keyed() {
      @Override
      public Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
        return BrokerExceptions.await(
            interceptor.send(
                sentTogether(requests.size(), requests.getFirst().topic()),
                () ->
                    CompletableFuture.supplyAsync(
                        () -> sending.manual().sendEach(requests, keys), Runnable::run)));
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return interceptor.send(
        sentTogether(request.entries().size(), request.envelope().topic()),
        () -> sending.sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return interceptor.observe(
        request.consumerGroup() + " gives " + request.messageId() + " back for a retry",
        () -> sending.sendBack(request));
  }

  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return interceptor.observe("reply " + sent(request), () -> sending.reply(request));
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return sending.recall(topic, recallHandle);
  }

  @Override
  public TransactionServices transactions() {
    return new InterceptedTransactions(sending.transactions(), interceptor);
  }

  @Override
  public JointServices multiMessageTransactions() {
    return new InterceptedMultiMessageTx(sending.multiMessageTransactions(), interceptor);
  }
}
