package io.escrowmq.broker.quotas;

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
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Applies quotas to new messages. Transaction decisions, send-backs and recalls are not throttled.
 */
record ThrottledSending(SendServices sending, QuotaScope scope, RequestThrottler throttler)
    implements SendServices {

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return plainOrHalf(request, sending::send);
  }

  @Override
  public SendPipeline pipeline() {
    SendPipeline pipeline = sending.pipeline();
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        RateQuota quota = scope.ofSend(request.topic());
        if (quota == null) {
          return pipeline.send(request);
        }
        if (isHalf(request)) {
          pipeline.flush();
          return ThrottledSending.this.send(request);
        }
        return throttler.send(quota, 1, bytesOf(request), () -> pipeline.send(request));
      }

      @Override
      public void flush() {
        pipeline.flush();
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return single(request, () -> sending.sendByHand(request));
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
        RateQuota quota = scope.ofSend(requests.getFirst().topic());
        if (quota == null) {
          return sending.manual().sendEach(requests, keys);
        }
        return BrokerExceptions.await(
            quota.isExhausted() ? throttler.refuse(quota) : sendUntilDelay(quota, requests, keys));
      }
    };
  }

  /**
   * Charges the messages one by one until the quota's delay reaches half of {@code MAX_DELAY_MS},
   * and sends only the charged ones. Charging all messages at once could create a debt that delays
   * other senders for a long time.
   */
  private CompletionStage<ManualSends.Result> sendUntilDelay(
      RateQuota quota, List<SendRequest> requests, List<SendKey> keys) {
    int charged = 0;
    long delayMs = 0;
    while (charged < requests.size() && delayMs < RateQuota.MAX_DELAY_MS / 2) {
      delayMs = quota.charge(1, bytesOf(requests.get(charged++)));
    }
    int stored = 0;
    try {
      ManualSends.Result result =
          sending.manual().sendEach(requests.subList(0, charged), keys.subList(0, charged));
      stored = result.stored();
      return throttler.delay(CompletableFuture.completedStage(result), delayMs);
    } finally {
      requests.subList(stored, charged).forEach(request -> quota.refund(1, bytesOf(request)));
    }
  }

  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return single(request, () -> sending.sendOnce(request, key));
  }

  @Override
  public RepeatableSends repeatable() {
    RepeatableSends repeatable = sending.repeatable();
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return plainOrHalf(request, it -> repeatable.send(it, repeated));
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        RateQuota quota = scope.ofSend(request.topic());
        return quota == null
            ? repeatable.sendRecordBatches(request, repeated)
            : throttler.send(
                quota,
                RecordBatch.declaredEntries(request.body()),
                bytesOf(request),
                () -> repeatable.sendRecordBatches(request, repeated));
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    RateQuota quota = scope.ofSend(request.envelope().topic());
    if (quota == null) {
      return sending.sendBatch(request);
    }
    long bytes = 0;
    for (BatchSendRequest.Entry entry : request.entries()) {
      bytes += entry.body().remaining() + (long) entry.propertiesText().length();
    }
    return throttler.send(quota, request.entries().size(), bytes, () -> sending.sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return sending.sendBack(request);
  }

  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return single(request, () -> sending.reply(request));
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return sending.recall(topic, recallHandle);
  }

  @Override
  public TransactionServices transactions() {
    return sending.transactions();
  }

  @Override
  public JointServices multiMessageTransactions() {
    JointServices joint = sending.multiMessageTransactions();
    return new JointServices() {
      @Override
      public CompletionStage<Opened> open(OpenRequest request) {
        return joint.open(request);
      }

      @Override
      public CompletionStage<Added> add(AddRequest request) {
        return single(request.message(), () -> joint.add(request));
      }

      @Override
      public CompletionStage<Ended> end(EndRequest request) {
        return joint.end(request);
      }

      @Override
      public CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
        return single(request.message(), () -> joint.addByKey(request));
      }

      @Override
      public CompletionStage<Ended> endDeferrable(EndRequest request) {
        return joint.endDeferrable(request);
      }

      @Override
      public CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
        return joint.undecidedKeys(query);
      }

      @Override
      public CompletionStage<Opened> openRouted(OpenRequest request) {
        return joint.openRouted(request);
      }

      @Override
      public TransactionMoves moves() {
        return joint.moves();
      }

      @Override
      public CompletionStage<View> view(String transactionId, String producerGroup) {
        return joint.view(transactionId, producerGroup);
      }
    };
  }

  private CompletionStage<SendReceipt> plainOrHalf(
      SendRequest request, Function<SendRequest, CompletionStage<SendReceipt>> send) {
    RateQuota quota = scope.ofSend(request.topic());
    if (quota == null) {
      return send.apply(request);
    }
    return isHalf(request)
        ? throttler.sendAfterDelay(quota, bytesOf(request), request, send)
        : throttler.send(quota, 1, bytesOf(request), () -> send.apply(request));
  }

  private <T> CompletionStage<T> single(SendRequest request, Supplier<CompletionStage<T>> send) {
    RateQuota quota = scope.ofSend(request.topic());
    return quota == null ? send.get() : throttler.send(quota, 1, bytesOf(request), send);
  }

  static long bytesOf(SendRequest request) {
    return request.body().remaining() + (long) request.propertiesText().length();
  }

  private static boolean isHalf(SendRequest request) {
    return MessageProperties.find(request.propertiesText(), MessageProperties.TRANSACTION)
        .filter(Boolean::parseBoolean)
        .isPresent();
  }
}
