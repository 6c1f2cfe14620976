package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.spi.protocol.JointServices.OpenRequest;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.tx.requests.MultiMessageEntry;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A request to add a message to a multi-message transaction.
 *
 * @param opening present if the request also opens the transaction, unless that is open already
 * @param key the hash of the topic and ordering key; empty if the message is not ordered
 * @param outcome the result or the refusal of this message alone
 */
record MessageAddition(
    Optional<OpenRequest> opening,
    MultiMessageEntry message,
    MultiMessageRows.Member member,
    Optional<Long> key,
    CompletableFuture<Added> outcome) {

  static MessageAddition of(
      Optional<OpenRequest> opening, MultiMessageEntry message, boolean ordered) {
    Optional<String> key =
        ordered
            ? MessageProperties.find(message.properties(), PropertyNames.ORDERING_KEY)
            : Optional.empty();
    return new MessageAddition(
        opening,
        message,
        new MultiMessageRows.Member(message.queue(), message.deliverAtMs(), digest(message), 0),
        key.map(it -> OrderingState.hash(message.queue().topic(), it)),
        new CompletableFuture<>());
  }

  MessageAddition nextGeneration() {
    return new MessageAddition(opening, message, member.nextGeneration(), key, outcome);
  }

  int sequence() {
    return message.sequence();
  }

  private static Bytes digest(MultiMessageEntry message) {
    ByteBuffer body = message.body().duplicate();
    byte[] topic = message.queue().topic().getBytes(UTF_8);
    byte[] properties = message.properties().getBytes(UTF_8);
    ByteBuffer all =
        ByteBuffer.allocate(
            2 * Integer.BYTES + topic.length + properties.length + body.remaining());
    all.putInt(topic.length).put(topic).putInt(properties.length).put(properties).put(body);
    return Bytes.wrap(HandleGenerator.shortDigest(all.array()));
  }
}
