package io.escrowmq.spring;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The messages of one transaction. Confined to the transaction's thread. */
final class TransactionMessages implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(TransactionMessages.class);

  private final Object key;
  private final PlainSender plain;
  private final CommitPath path;
  private final List<MessageDraft> messages = new ArrayList<>();
  private final IdentityHashMap<Object, Savepoint> savepoints = new IdentityHashMap<>();
  private final List<CommitPath.PendingMessages> pendingMessages = new ArrayList<>();
  private final Optional<CurrentTransaction> transaction = CurrentTransaction.find();
  private int heldMessages;
  private boolean committing;
  private boolean completing;

  /**
   * The state at the time of a savepoint.
   *
   * @param messages the number of messages sent
   * @param held how many of those messages had been passed to the {@code CommitPath}
   */
  private record Savepoint(int messages, int held) {}

  private TransactionMessages(Object key, PlainSender plain, CommitPath path) {
    this.key = key;
    this.plain = plain;
    this.path = path;
  }

  /**
   * Registers an empty instance with the current transaction.
   *
   * @param key the key under which the instance is bound to the thread
   */
  static TransactionMessages begin(Object key, PlainSender plain, CommitPath path) {
    TransactionMessages begun = new TransactionMessages(key, plain, path);
    TransactionSynchronizationManager.registerSynchronization(begun);
    TransactionSynchronizationManager.bindResource(key, begun);
    // Call hold() once more just before the commit, because a before-commit callback may still send
    // a message. If that is the transaction's first message, beforeCommit() of this instance is not
    // called.
    begun.transaction.ifPresent(it -> it.beforeEnd(begun::hold));
    if (begun.transaction.filter(CurrentTransaction::isCompleted).isEmpty()) {
      if (path.writesInTransaction()) {
        SilentRollbackDetector.requireAfterOwnStatement();
      } else {
        SilentRollbackDetector.require();
      }
    }
    return begun;
  }

  void add(MessageDraft message) {
    messages.add(message);
    // During the commit, a message is held immediately. Such a message comes from another
    // before-commit callback, or from an entity listener that JPA calls during its flush.
    if (committing || transaction.map(CurrentTransaction::isCommitting).orElse(false)) {
      hold();
    }
  }

  /**
   * Adds a message and returns its id. If the database assigns ids, all earlier messages are held
   * first, to preserve the order.
   */
  String addWithId(MessageDraft message) {
    boolean open = transaction.map(it -> !it.isCompleted()).orElse(!completing);
    if (open && path.assignsIds()) {
      hold();
      messages.add(message);
      heldMessages = messages.size();
      return path.holdForId(message);
    }
    String id = MessageDraft.newId();
    add(message.withId(id));
    return id;
  }

  @Override
  public void suspend() {
    TransactionSynchronizationManager.unbindResourceIfPossible(key);
  }

  @Override
  public void resume() {
    TransactionSynchronizationManager.bindResource(key, this);
  }

  @Override
  public void savepoint(Object savepoint) {
    savepoints.put(savepoint, new Savepoint(messages.size(), heldMessages));
  }

  @Override
  public void savepointRollback(Object savepoint) {
    // A savepoint that is not in the map was created before the first message was sent.
    Savepoint before = savepoints.getOrDefault(savepoint, new Savepoint(0, 0));
    messages.subList(before.messages(), messages.size()).clear();
    // Messages that were sent before the savepoint but held after it must be held again, because
    // the rollback has also removed their rows.
    heldMessages = before.held();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    committing = true;
    hold();
  }

  /**
   * Records that the before-commit callbacks have run. A message that is sent later can join the
   * transaction only if the transaction manager is registered with {@link WatchedTransactions}.
   */
  @Override
  public void beforeCompletion() {
    committing = false;
    completing = true;
  }

  @Override
  public void afterCompletion(int status) {
    TransactionSynchronizationManager.unbindResourceIfPossible(key);
    if (status == STATUS_COMMITTED) {
      pendingMessages.forEach(CommitPath.PendingMessages::committed);
      // Sends the messages that an after-commit callback added.
      plain.sendAfterCommit(
          unheld(),
          (message, cause) ->
              log.error("{}, sent after the commit of a transaction, is lost", message, cause));
    } else if (status == STATUS_ROLLED_BACK) {
      pendingMessages.forEach(CommitPath.PendingMessages::rolledBack);
    }
    // With any other status the outcome is unknown: send no decision; the server checks back.
  }

  private void hold() {
    List<MessageDraft> now = List.copyOf(unheld());
    if (!now.isEmpty()) {
      heldMessages = messages.size();
      pendingMessages.add(path.hold(now));
    }
  }

  private List<MessageDraft> unheld() {
    return messages.subList(heldMessages, messages.size());
  }
}
