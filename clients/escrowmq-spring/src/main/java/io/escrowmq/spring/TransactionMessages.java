package io.escrowmq.spring;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The messages of one transaction. Used by its thread. */
final class TransactionMessages implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(TransactionMessages.class);

  private final Object key;
  private final PlainSender plain;
  private final CommitPath path;
  private final List<MessageDraft> messages = new ArrayList<>();
  private final IdentityHashMap<Object, Savepoint> savepoints = new IdentityHashMap<>();
  private final List<CommitPath.Held> held = new ArrayList<>();
  private final Optional<CurrentTransaction> transaction = CurrentTransaction.find();
  private int heldMessages;
  private boolean committing;
  private boolean completing;

  /**
   * What was there when a savepoint was made.
   *
   * @param messages how many were sent
   * @param held how many of them were held
   */
  private record Savepoint(int messages, int held) {}

  private TransactionMessages(Object key, PlainSender plain, CommitPath path) {
    this.key = key;
    this.plain = plain;
    this.path = path;
  }

  /**
   * Nothing yet, for the transaction that is going on.
   *
   * @param key under which this is bound to the thread
   */
  static TransactionMessages begin(Object key, PlainSender plain, CommitPath path) {
    TransactionMessages begun = new TransactionMessages(key, plain, path);
    TransactionSynchronizationManager.registerSynchronization(begun);
    TransactionSynchronizationManager.bindResource(key, begun);
    // For what the callbacks send that come after this one, or that is the first message of all.
    begun.transaction.ifPresent(it -> it.beforeEnd(begun::hold));
    return begun;
  }

  void add(MessageDraft message) {
    messages.add(message);
    // Another callback before the commit sends too, or JPA calls a listener while it writes rows.
    if (committing || transaction.map(CurrentTransaction::isCommitting).orElse(false)) {
      hold();
    }
  }

  /**
   * Says also by which id listeners will know the message. Where the database gives it, that of all
   * messages so far is done now, in their order.
   */
  String addWithId(MessageDraft message) {
    boolean open = transaction.map(it -> !it.isOver()).orElse(!completing);
    if (open && path.givesIds()) {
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
    // Made before the first message, if it is not known.
    Savepoint before = savepoints.getOrDefault(savepoint, new Savepoint(0, 0));
    messages.subList(before.messages(), messages.size()).clear();
    // The database has dropped the rows of older messages too that were held since.
    heldMessages = before.held();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    committing = true;
    hold();
  }

  /** What comes from here on only a watched transaction can take. */
  @Override
  public void beforeCompletion() {
    committing = false;
    completing = true;
  }

  @Override
  public void afterCompletion(int status) {
    TransactionSynchronizationManager.unbindResourceIfPossible(key);
    if (status == STATUS_COMMITTED) {
      held.forEach(CommitPath.Held::committed);
      // What a callback after the commit sent.
      plain.sendLate(
          unheld(),
          (message, why) ->
              log.error("{}, sent after the commit of a transaction, is lost", message, why));
    } else if (status == STATUS_ROLLED_BACK) {
      held.forEach(CommitPath.Held::rolledBack);
    }
    // Else nobody knows: the server asks.
  }

  private void hold() {
    List<MessageDraft> now = List.copyOf(unheld());
    if (!now.isEmpty()) {
      heldMessages = messages.size();
      held.add(path.hold(now));
    }
  }

  private List<MessageDraft> unheld() {
    return messages.subList(heldMessages, messages.size());
  }
}
