package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.ClientException;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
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

  private final class Buffer implements Participant, TransactionSynchronization {
    private final List<MessageDraft> messages = new ArrayList<>();
    private final IdentityHashMap<Object, Integer> sizeAtSavepoint = new IdentityHashMap<>();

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

    /** While no name server is reachable, only the first message waits for the timeout. */
    @Override
    public void complete(boolean commitReturned) {
      if (!commitReturned) {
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
