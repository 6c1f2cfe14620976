package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.ClientException;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps messages in memory, and sends them as plain sends after the commit. Messages that are
 * unsent when the application crashes are lost.
 */
public record AfterCommitPath(PlainSender plain) implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(AfterCommitPath.class);

  @Override
  public Participant join() {
    Buffer buffer = new Buffer();
    TransactionSynchronizationManager.registerSynchronization(buffer);
    return buffer;
  }

  /** Sends when a rejoined method returns, and fails that method if the message is not stored. */
  void sendOnReturn(MessageDraft message) {
    Buffer buffer =
        CurrentTransaction.callback(Buffer.class, it -> equals(it.rejoinedBy))
            .orElseGet(() -> (Buffer) join());
    buffer.rejoinedBy = this;
    buffer.add(message);
  }

  private final class Buffer implements Participant, TransactionSynchronization {
    private final List<MessageDraft> messages = new ArrayList<>();
    private final IdentityHashMap<Object, Integer> sizeAtSavepoint = new IdentityHashMap<>();
    private @Nullable AfterCommitPath rejoinedBy;

    @Override
    public void add(MessageDraft message) {
      messages.add(message);
    }

    @Override
    public void savepoint(Object savepoint) {
      sizeAtSavepoint.put(savepoint, messages.size());
    }

    @Override
    public void savepointRollback(Object savepoint) {
      // A savepoint that is not in the map was created before the first message was sent.
      messages.subList(sizeAtSavepoint.getOrDefault(savepoint, 0), messages.size()).clear();
    }

    @Override
    public void afterCommit() {
      if (rejoinedBy != null) {
        List<MessageDraft> due = List.copyOf(messages);
        messages.clear();
        due.forEach(plain::send);
      }
    }

    /** While no name server is reachable, only the first message waits for the timeout. */
    @Override
    public void afterCompletion(int status) {
      if (status != STATUS_COMMITTED) {
        return;
      }
      SendFailedException outage = null;
      for (MessageDraft message : messages) {
        try {
          if (outage != null) {
            throw outage;
          }
          plain.send(message);
        } catch (SendFailedException e) {
          log.error(
              "{} is lost: its transaction committed, but the message could not be sent",
              message,
              e);
          outage =
              e.getCause() instanceof ClientException && plain.client().wire().isCutOff()
                  ? e
                  : null;
        }
      }
    }
  }
}
