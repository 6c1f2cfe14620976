package io.escrowmq.spring;

import io.escrowmq.journal.Journal;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Transactions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Sends half messages, which the server holds until the transaction has ended. A journal row,
 * committed with the transaction, answers the check-back if the application crashes in between.
 * Thread-safe.
 */
final class HalfMessagePath implements CommitPath {

  private static final Logger log = LoggerFactory.getLogger(HalfMessagePath.class);

  /** The maximum number of messages that the server accepts in one transaction. */
  private static final int MAX_MESSAGES = 1024;

  private static final char KEY_SEPARATOR = '.';

  private final SharedClient client;
  private final String group;
  private final BusinessDatabase database;
  private final Journal journal = Journal.create();
  private final String journalName;
  private final Duration timeout;
  private final DecisionReporter decisionReporter;
  private @Nullable Transactions transactions;

  /**
   * Creates the path, which connects at the first transactional message.
   *
   * @throws SQLException if the journal's name cannot be read
   */
  HalfMessagePath(SharedClient client, OutboxSettings settings, BusinessDatabase database)
      throws SQLException {
    this.client = client;
    this.database = database;
    this.journalName = journal.name(database.source());
    this.timeout = Collections.min(List.of(settings.commitTimeout(), Duration.ofDays(1)));
    this.group = settings.group().orElseGet(() -> Outboxes.UNNAMED + "-" + journalName);
    this.decisionReporter = new DecisionReporter(keys -> journal.forget(database.source(), keys));
  }

  /**
   * Sends the messages as half messages. A server transaction holds at most {@link #MAX_MESSAGES}
   * messages, so several may be needed; the one database commit decides all of them.
   */
  @Override
  public PendingMessages hold(List<MessageDraft> messages) {
    List<PendingMessages> parts = new ArrayList<>();
    boolean complete = false;
    try {
      for (int from = 0; from < messages.size(); from += MAX_MESSAGES) {
        parts.add(
            hold(
                messages.subList(from, Math.min(from + MAX_MESSAGES, messages.size())),
                connected().begin(newKey())));
      }
      complete = true;
    } finally {
      if (!complete) {
        parts.forEach(PendingMessages::rolledBack);
      }
    }
    return parts.size() == 1 ? parts.get(0) : PendingMessages.all(parts);
  }

  /**
   * Returns a new transaction key, which starts with the name of the journal that records the
   * outcome.
   */
  String newKey() {
    return journalName + KEY_SEPARATOR + UUID.randomUUID().toString().replace("-", "");
  }

  private PendingMessages hold(List<MessageDraft> messages, Transaction transaction) {
    PendingMessages pendingMessages = decisionReporter.pendingFor(transaction);
    boolean complete = false;
    try {
      // The journal row is written first, so that a check-back waits for the end of the
      // transaction, however long it takes to send the half messages.
      database.inTransaction(connection -> {
        journal.committing(connection, transaction.key());
        return transaction;
      });
      add(transaction, messages);
      complete = true;
      return pendingMessages;
    } catch (SQLException e) {
      throw new SendFailedException(
          "the transaction could not be recorded in the journal escrow_tx, so its messages"
              + " are dropped: "
              + e.getMessage(),
          e);
    } finally {
      if (!complete) {
        // Discard the half messages that the server already holds. The caller rolls the database
        // transaction back, but does not know about these messages.
        pendingMessages.rolledBack();
      }
    }
  }

  private void add(Transaction transaction, List<MessageDraft> messages) {
    try {
      transaction.sendAll(messages.stream().map(MessageDraft::outgoing).toList());
    } catch (ClientException | IllegalArgumentException e) {
      throw new SendFailedException(
          MessageDraft.describeAll(messages)
              + " not confirmed as held by the server ("
              + client.address()
              + "): "
              + e.getMessage(),
          e);
    }
  }

  /**
   * Connects if the journal has rows, because their transactions may be undecided and this process
   * must answer their check-backs.
   */
  @Override
  public void resume() {
    try {
      if (!journal.isEmpty(database.source())) {
        connected();
      }
    } catch (SQLException | SendFailedException e) {
      log.warn(
          "Could not resume check-backs: transactions that were open when this application"
              + " last stopped stay undecided until it sends its next transactional message",
          e);
    }
  }

  /**
   * Connects, and loads the classes of a transactional send in advance. For that, a dummy message
   * is sent in a database transaction that is rolled back; the message never reaches a server.
   */
  @Override
  public void connect() {
    Transactions there = connected();
    CommitPath path =
        messages -> {
          messages.forEach(MessageDraft::outgoing);
          return hold(List.of(), there.begin(newKey()));
        };
    Outbox outbox = new Outbox(new PlainSender(client), path);
    EscrowTemplate template = new EscrowTemplate(outbox, new ByteArrayMessageConverter());
    database.runAndRollBack(() -> {
      template.to("rehearsal").header("rehearsal", "true").send(new byte[0]);
      TransactionSynchronizationUtils.triggerBeforeCommit(false);
    });
  }

  private synchronized Transactions connected() {
    EscrowClient running = client.get();
    if (transactions == null) {
      try {
        transactions = running.transactions(group, this::outcome).timeout(timeout);
      } catch (IllegalArgumentException e) {
        throw new SendFailedException(
            "no connection to " + client.address() + ": " + e.getMessage(), e);
      }
      decisionReporter.scheduleCleanup(client.wire());
    }
    return transactions;
  }

  /**
   * Answers a check-back from the journal. A missing row means a rollback only if the key belongs
   * to this journal, because another application with its own journal may use the same group name.
   */
  Outcome outcome(String key) {
    try {
      Optional<Boolean> committed =
          isOwn(key)
              ? journal.hasCommitted(database.source(), key)
              : journal.written(database.source(), key);
      return committed.map(it -> it ? Outcome.COMMIT : Outcome.ROLLBACK).orElse(Outcome.UNKNOWN);
    } catch (SQLException e) {
      log.warn(
          "The outcome of transaction {} cannot be read from the journal; the server will check"
              + " back later",
          key,
          e);
      return Outcome.UNKNOWN;
    }
  }

  private boolean isOwn(String key) throws SQLException {
    int end = key.indexOf(KEY_SEPARATOR);
    if (end < 0) {
      return false;
    }
    String name = key.substring(0, end);
    return name.equals(journalName) || journal.hasName(database.source(), name);
  }
}
