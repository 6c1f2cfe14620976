package io.escrowmq.broker.consuming;

import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Set;

/** The records of one read that a pull receives, and the offset at which the pull continues. */
record PullSelection(List<Message> messages, long nextOffset, Set<PullAnswer.Flag> flags) {

  PullSelection(List<Message> messages, long nextOffset) {
    this(messages, nextOffset, Set.of());
  }

  /** Whether the read has found nothing that the client must learn at once. */
  boolean isEmpty() {
    return messages.isEmpty() && flags.isEmpty();
  }
}
