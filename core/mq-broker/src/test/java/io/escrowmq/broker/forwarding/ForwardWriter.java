package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;

/** Stores on shard 0 what version 1 wrote for the rows of an intake. */
public record ForwardWriter(Storage home, long nowMs) {
  private static final String HOME_STAMP = "0".repeat(12) + "_" + "f".repeat(15);

  /** Forwards messages to one shard. */
  public void forward(List<ForwardedMessage> messages) {
    ForwardRows.Cursor sent = new ForwardRows(home.tables()).sentTo(messages.getFirst().shard());
    write(ForwardRows.append(sent, Math.max(sent.sequence() + 1, sequence()), nowMs, messages));
  }

  /** Moves rows whose transactions are in the home database; a shard other than 0 is elsewhere. */
  public void moveFromHome(List<ForwardedMessage> messages) {
    List<ForwardedMessage> stamped = new ArrayList<>();
    List<Mutation> rows = new ArrayList<>();
    for (ForwardedMessage one : messages) {
      if (one.shard() == 0) {
        rows.add(new Mutation.Append(new QueueId(one.message().topic(), 0), one.message()));
      } else {
        stamped.add(new ForwardedMessage(one.shard(), stamp(one.message()), one.deliverAtMs()));
      }
    }
    var summaries = messages.stream().map(it -> MessageSummary.of(it.message())).toList();
    rows.add(new EnqueueRecord(sequence(), nowMs, summaries).put());
    write(rows);
    if (!stamped.isEmpty()) {
      forward(stamped);
    }
  }

  private static Message stamp(Message message) {
    String text = MessageProperties.set(message.propertiesText(), BatchStamp.PROPERTY, HOME_STAMP);
    return message.toBuilder().propertiesText(text).build();
  }

  private long sequence() {
    return nowMs * ForwardSender.SEQUENCES_PER_MS;
  }

  private void write(List<Mutation> rows) {
    StoreWrites.atomic(home, WriteBatch.builder().addAll(rows).build());
  }
}
