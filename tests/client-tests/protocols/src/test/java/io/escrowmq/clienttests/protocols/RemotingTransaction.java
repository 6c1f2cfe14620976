package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.testkit.Sender.HeldMessage;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * A transaction of the official client. The first decision is sent as the client normally sends it:
 * as the result of the local transaction, without waiting for a response. Later decisions wait for
 * the response.
 */
final class RemotingTransaction implements HeldMessage {

  private static final int END_TRANSACTION = 37;
  private static final int COMMIT = 8;
  private static final int ROLLBACK = 12;
  private static final int AWAIT_TIMEOUT_MS = 60_000;

  private final TransactionMQProducer producer;
  private final String broker;
  private final Map<String, SendResult> halves;
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<LocalTransactionState> decision = new CompletableFuture<>();
  private final CompletableFuture<SendResult> ended = new CompletableFuture<>();

  private RemotingTransaction(
      TransactionMQProducer producer, String broker, Map<String, SendResult> halves) {
    this.producer = producer;
    this.broker = broker;
    this.halves = halves;
  }

  /** Runs a local transaction that blocks until the test decides it. */
  static final TransactionListener LISTENER =
      new TransactionListener() {
        @Override
        public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
          RemotingTransaction transaction = (RemotingTransaction) argument;
          transaction.held.complete(null);
          return transaction.decision.join();
        }

        @Override
        public LocalTransactionState checkLocalTransaction(MessageExt message) {
          return LocalTransactionState.UNKNOW;
        }
      };

  /**
   * Returns once the server has stored the half message.
   *
   * @param halves the responses to half messages by message id, which the client's API does not
   *     expose
   */
  static RemotingTransaction begin(
      TransactionMQProducer producer,
      String broker,
      Map<String, SendResult> halves,
      Message message)
      throws Exception {
    RemotingTransaction transaction = new RemotingTransaction(producer, broker, halves);
    Thread.ofVirtual()
        .start(() -> {
          try {
            transaction.ended.complete(producer.sendMessageInTransaction(message, transaction));
          } catch (Exception e) {
            transaction.ended.completeExceptionally(e);
            transaction.held.completeExceptionally(e);
          }
        });
    transaction.held.get(AWAIT_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    return transaction;
  }

  @Override
  public void commit() throws Exception {
    decide(LocalTransactionState.COMMIT_MESSAGE, COMMIT);
  }

  @Override
  public void rollback() throws Exception {
    decide(LocalTransactionState.ROLLBACK_MESSAGE, ROLLBACK);
  }

  private void decide(LocalTransactionState state, int code) throws Exception {
    boolean first = decision.complete(state);
    String id = ended.get(AWAIT_TIMEOUT_MS, TimeUnit.MILLISECONDS).getMsgId();
    if (!first) {
      end(halves.get(id), code);
    }
  }

  private void end(SendResult half, int code) throws Exception {
    RemotingCommand request = RemotingCommand.createRequestCommand(END_TRANSACTION, null);
    long address = MessageDecoder.decodeMessageId(half.getOffsetMsgId()).getOffset();
    Map.of(
            "producerGroup",
            producer.getProducerGroup(),
            "tranStateTableOffset",
            half.getQueueOffset(),
            "commitLogOffset",
            address,
            "commitOrRollback",
            code,
            "fromTransactionCheck",
            false,
            "msgId",
            half.getMsgId(),
            "transactionId",
            half.getTransactionId())
        .forEach((name, value) -> request.addExtField(name, value.toString()));
    RemotingCommand answer =
        producer
            .getDefaultMQProducerImpl()
            .getMqClientFactory()
            .getMQClientAPIImpl()
            .getRemotingClient()
            .invokeSync(broker, request, AWAIT_TIMEOUT_MS);
    if (answer.getCode() != 0) {
      throw new IllegalStateException(answer.getCode() + " " + answer.getRemark());
    }
  }
}
