package io.escrowmq.crash.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.header.EndTransactionRequestHeader;

/**
 * A producer that sends both decisions for each transaction, one after the other, and waits for
 * each response. The decision that is acknowledged first must stand. Thread-safe.
 */
final class ContradictingProducer implements AutoCloseable {

  private static final long TIMEOUT_MS = 3000;

  private final TransactionMQProducer producer = new TransactionMQProducer("bank-liars");
  private final Path lies;

  ContradictingProducer(BankServiceSettings settings) {
    lies = settings.files().resolve(settings.name() + "-" + settings.incarnation() + ".lies");
    producer.setNamesrvAddr(settings.nameServer());
    producer.setInstanceName("liar-" + settings.name() + "-" + settings.incarnation());
    producer.setHeartbeatBrokerInterval(2000);
    producer.setPollNameServerInterval(2000);
    // No retries, because a second half message with the same key could become a separate
    // transaction.
    producer.setRetryTimesWhenSendFailed(0);
    producer.setTopics(List.of(BankServiceSettings.LIES));
    producer.setTransactionListener(new Undecided());
  }

  void start() throws MQClientException {
    producer.start();
  }

  /**
   * Runs one transaction: sends a decision, the opposite decision, and the first decision again.
   */
  void lie(String key, boolean commitFirst) throws InterruptedException {
    try {
      Message message = new Message(BankServiceSettings.LIES, "lie", key, key.getBytes(UTF_8));
      // Builds the half message as the client does, because the client's own method hides the
      // handle.
      MessageAccessor.putProperty(message, MessageConst.PROPERTY_TRANSACTION_PREPARED, "true");
      MessageAccessor.putProperty(
          message, MessageConst.PROPERTY_PRODUCER_GROUP, producer.getProducerGroup());
      SendResult result = producer.send(message);
      String id = result.getMsgId();
      for (boolean commit : new boolean[] {commitFirst, !commitFirst, commitFirst}) {
        note(id, key, commit, end(result, commit).getCode());
      }
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      // Expected while the server is down. Only acknowledged decisions are recorded.
      System.out.println(key + ": " + e);
    }
  }

  @SuppressWarnings(
      "deprecation") // Only a deprecated API can send a decision and wait for the response.
  private RemotingCommand end(SendResult result, boolean commit) throws Exception {
    EndTransactionRequestHeader header = new EndTransactionRequestHeader();
    header.setTopic(BankServiceSettings.LIES);
    header.setProducerGroup(producer.getProducerGroup());
    header.setTransactionId(result.getTransactionId());
    header.setMsgId(result.getMsgId());
    header.setTranStateTableOffset(result.getQueueOffset());
    header.setCommitLogOffset(MessageDecoder.decodeMessageId(result.getOffsetMsgId()).getOffset());
    header.setCommitOrRollback(
        commit ? MessageSysFlag.TRANSACTION_COMMIT_TYPE : MessageSysFlag.TRANSACTION_ROLLBACK_TYPE);
    var client = producer.getDefaultMQProducerImpl().getMqClientFactory();
    String address = client.findBrokerAddressInPublish(result.getMessageQueue().getBrokerName());
    return client
        .getMQClientAPIImpl()
        .getRemotingClient()
        .invokeSync(
            address,
            RemotingCommand.createRequestCommand(RequestCode.END_TRANSACTION, header),
            TIMEOUT_MS);
  }

  private synchronized void note(String id, String key, boolean commit, int code)
      throws IOException {
    Files.writeString(
        lies,
        id + " " + key + " " + commit + " " + code + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  @Override
  public void close() {
    producer.shutdown();
  }

  /**
   * Answers each check-back with the outcome that the message's key encodes, and gives no decision
   * before.
   */
  private static final class Undecided implements TransactionListener {

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
      return LocalTransactionState.UNKNOW;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      return (message.getKeys().hashCode() & 1) == 0
          ? LocalTransactionState.COMMIT_MESSAGE
          : LocalTransactionState.ROLLBACK_MESSAGE;
    }
  }
}
