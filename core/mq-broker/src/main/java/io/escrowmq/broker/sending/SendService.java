package io.escrowmq.broker.sending;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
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
import java.util.concurrent.CompletionStage;

/**
 * The send path. Runs on the caller's thread, usually an event loop: validates the message, scans
 * its properties once, encodes it and submits it to the store. The topic and properties determine
 * the destination: a queue, a hold until the delivery time, the transaction coordinator, or the
 * dead-letter topic.
 */
public final class SendService implements SendServices {

  /**
   * The {@code number} of a {@code SendKey} that is built from a message's unique key. The value
   * distinguishes such keys from the idempotency keys that applications choose, whose numbers start
   * at 0.
   */
  private static final int UNIQUE_KEY_NUMBER = -1;

  private final SingleMessageSender singles;
  private final RecordBatchSender batches;
  private final JointServices joint;
  private final MessageAdmission admission;
  private final BrokerAdmissionControl admissionControl;
  private final DelayedMessageCanceller canceller;
  private final IdempotentMessageWriter keyed;
  private final SendDeduplicator deduplicator;
  private final TransactionService transactions;
  private final RedeliveryService redelivery;
  private final ReplyForwarder replies;
  private final StoredAuditLog audit;

  public SendService(
      SingleMessageSender singles,
      RecordBatchSender batches,
      JointServices joint,
      MessageAdmission admission,
      BrokerAdmissionControl admissionControl,
      DelayedMessageCanceller canceller,
      IdempotentMessageWriter keyed,
      SendDeduplicator deduplicator,
      TransactionService transactions,
      RedeliveryService redelivery,
      ReplyForwarder replies,
      StoredAuditLog audit) {
    this.singles = singles;
    this.batches = batches;
    this.joint = joint;
    this.admission = admission;
    this.admissionControl = admissionControl;
    this.canceller = canceller;
    this.keyed = keyed;
    this.deduplicator = deduplicator;
    this.transactions = transactions;
    this.redelivery = redelivery;
    this.replies = replies;
    this.audit = audit;
  }

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return singles.send(request);
  }

  /**
   * Returns a pipeline whose sends share one write, if the engine stores record batches. Such an
   * engine never rejects a message for its content. Other engines get one write for each send,
   * because a database may reject one row, which would fail the other messages too.
   */
  @Override
  public SendPipeline pipeline() {
    if (!batches.supportsRecordBatches()) {
      return this::send;
    }
    AppendGroup group = singles.newGroup();
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        return BrokerExceptions.translateStage(() -> singles.sendInGroup(request, group));
      }

      @Override
      public void flush() {
        group.flush();
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return singles.sendByHand(request);
  }

  @Override
  public void check(SendRequest request) {
    singles.check(request);
  }

  @Override
  public ManualSends manual() {
    return new ManualSends.Keyed() {
      @Override
      public Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
        admissionControl.checkOpen();
        return new ManualSender(SendService.this, audit).sendEach(requests, keys);
      }
    };
  }

  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return admissionControl.serve(() -> keyed.send(request, key, SendOrigin.KEYED));
  }

  @Override
  public RepeatableSends repeatable() {
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return sendRepeatable(request, repeated);
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        return BrokerExceptions.translateStage(() -> batches.sendRecordBatches(request, repeated));
      }
    };
  }

  private CompletionStage<SendReceipt> sendRepeatable(SendRequest request, boolean repeated) {
    return BrokerExceptions.translateStage(() -> {
      admissionControl.checkOpen();
      admission.checkSize(request);
      PropertyScan scan = PropertyScan.sentBy(request.producerGroup(), request.propertiesText());
      String key = SendDeduplicator.requireKey(scan.uniqueKey);
      if (scan.isTransactional()) {
        // A half message needs no deduplication here. Its transaction handle is derived from the
        // message, so a retry is held only once.
        return send(request);
      }
      if (scan.hasDelay()) { // a held message is not in the index, so deduplicate by hold id
        return BrokerExceptions.unwrapped(
            sendOnce(request, new SendKey("", key, UNIQUE_KEY_NUMBER))
                .thenApply(SentOnce::receiptOrRefusal));
      }
      return admissionControl.track(() -> deduplicator.send(request, key, repeated, this::send));
    });
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return BrokerExceptions.translateStage(() -> batches.sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return admissionControl.serve(() -> redelivery.sendBack(request));
  }

  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return BrokerExceptions.translateStage(() -> {
      admissionControl.checkOpen();
      admission.checkSize(request);
      return replies.forward(request);
    });
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return admissionControl.serve(() -> {
      RecallHandle handle = RecallHandle.decode(recallHandle);
      if (!handle.topic().equals(topic)) {
        throw BrokerExceptions.illegalOperation(
            "the recall handle is for topic " + handle.topic() + ", not " + topic,
            "Recall with the topic that the message was sent to.");
      }
      return canceller.recall(handle);
    });
  }

  @Override
  public TransactionServices transactions() {
    return transactions;
  }

  @Override
  public JointServices multiMessageTransactions() {
    return joint;
  }
}
