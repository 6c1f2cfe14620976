package io.escrowmq.broker.recovery;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Storage;
import java.util.Optional;

/** The fields that the broker keeps of a message, to list it if its transaction is lost. */
public record MessageSummary(String id, String topic, int bodyCrc) {

  public static MessageSummary of(Message message) {
    return new MessageSummary(message.uniqueKey().orElse(""), message.topic(), message.bodyCrc());
  }

  public static MessageSummary read(ByteReader in) {
    return new MessageSummary(in.text16(), in.text16(), in.int32());
  }

  public void writeTo(ByteWriter out) {
    out.text16(id).text16(topic).int32(bodyCrc);
  }

  public String contentHash() {
    return topic + "/" + Integer.toHexString(bodyCrc);
  }

  /**
   * Returns the entry for the list of a restored sender. It has no keys and no offset if the
   * message is still delayed, or if retention has deleted it. Blocks.
   */
  public UnresolvedMessage withoutTransaction(Storage storage, long storedAtMs) {
    Optional<Message> stored =
        MessageLookups.byUniqueKey(storage.index(), topic, id, 0, 1).stream().findFirst();
    return new UnresolvedMessage(
        id,
        topic,
        stored.map(it -> String.join(" ", it.keys())).orElse(""),
        stored.map(Message::queue).orElse(-1),
        stored.map(Message::queueOffset).orElse(-1L),
        storedAtMs,
        contentHash(),
        UnresolvedMessage.Reason.NO_TRANSACTION);
  }
}
