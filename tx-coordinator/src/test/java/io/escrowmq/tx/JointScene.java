package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.JointServices.EndRequest;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.JointServices.OpenRequest;
import io.escrowmq.spi.protocol.JointServices.Opened;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.requests.Handle;
import io.escrowmq.tx.requests.JointMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Shorthand for joint transactions over a {@link Scene}. */
final class JointScene implements AutoCloseable {

  final Scene scene;

  JointScene(Scene scene) {
    this.scene = scene;
  }

  @Override
  public void close() {
    scene.close();
  }

  JointTransactions joint() {
    return scene.coordinator().joint();
  }

  /** The answer, or the text of the refusal. */
  static Object answer(CompletionStage<?> stage) {
    try {
      return Scene.await(stage);
    } catch (CompletionException e) {
      if (e.getCause() instanceof BrokerException refusal) {
        return refusal.getMessage();
      }
      throw e;
    }
  }

  Object open(String group, String key) {
    return answer(joint().open(new OpenRequest(group, key, "sender", Optional.empty())));
  }

  /** Opens one and gives its handle. */
  Handle opened(String key) {
    return Handle.parse(((Opened) open(Scene.GROUP, key)).transactionId());
  }

  Object add(Handle transaction, int sequence, QueueId queue, String body) {
    return answer(joint().add(message(Scene.GROUP, transaction, sequence, queue, body, 0)));
  }

  /** A message that is found by keys. */
  Object add(Handle transaction, int sequence, QueueId queue, String body, String keys) {
    JointMessage plain = message(Scene.GROUP, transaction, sequence, queue, body, 0);
    String properties = MessageProperties.append(plain.properties(), MessageProperties.KEYS, keys);
    return answer(
        joint()
            .add(
                new JointMessage(
                    transaction,
                    plain.producerGroup(),
                    sequence,
                    queue,
                    properties,
                    plain.body(),
                    0,
                    plain.message().toBuilder().propertiesText(properties).build())));
  }

  Ended commit(Handle transaction, Integer... named) {
    return end(transaction, Decision.COMMIT, Optional.of(new TreeSet<>(List.of(named))));
  }

  Ended rollback(Handle transaction) {
    return end(transaction, Decision.ROLLBACK, Optional.empty());
  }

  Ended end(Handle transaction, Decision decision, Optional<SortedSet<Integer>> named) {
    return Scene.await(joint().end(request(transaction, Scene.GROUP, decision, named)));
  }

  static EndRequest request(
      Handle transaction, String group, Decision decision, Optional<SortedSet<Integer>> named) {
    return new EndRequest(
        transaction.toString(), group, "sender", Decisions.said(decision), named, false);
  }

  List<String> visible(QueueId queue) {
    return scene.visible(queue).stream().map(SampleMessages::textOf).toList();
  }

  static JointMessage message(
      String group,
      Handle transaction,
      int sequence,
      QueueId queue,
      String body,
      long deliverAtMs) {
    String properties =
        MessageProperties.format(
            Map.of(MessageProperties.UNIQUE_KEY, "k-" + body.replace(' ', '-')));
    Message message =
        SampleMessages.builder(queue, body)
            .preparedTransactionOffset(transaction.a())
            .propertiesText(properties)
            .build();
    return new JointMessage(
        transaction,
        group,
        sequence,
        queue,
        properties,
        ByteBuffer.wrap(body.getBytes(UTF_8)),
        deliverAtMs,
        message);
  }
}
