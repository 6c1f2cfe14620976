package io.escrowmq.broker.recovery;

import java.util.List;
import java.util.Optional;

/** The recovery events of the whole cluster. Blocking and thread-safe. */
public interface RecoveryEvents {

  /** A message, with the shard to which its queue and offset refer. */
  record ListedMessage(int shard, UnresolvedMessage message) {}

  /**
   * A page of messages, sorted by id.
   *
   * @param next the id after which the next page begins; empty on the last page
   */
  record MessagePage(List<ListedMessage> messages, Optional<String> next) {}

  /** A quarantined message, with the shard that stores it. */
  record ListedHold(int shard, QuarantinedMessage message) {}

  /**
   * A page of quarantined messages, in no meaningful order.
   *
   * @param next the cursor of the next page; empty on the last page
   */
  record HoldPage(List<ListedHold> messages, Optional<String> next) {}

  /** Returns all events, newest first. */
  List<RecoveryEvent> list();

  /**
   * Returns the events that this shard has reported, or the last result while a shard is
   * unreadable. Reads nothing if there are none.
   */
  List<RecoveryEvent> reportedHere();

  /** Returns the event that has a report with this id. */
  Optional<RecoveryEvent> find(String id);

  /**
   * Returns the messages that need a person; none for an unknown event.
   *
   * @param afterMessageId empty for the first page
   */
  MessagePage messages(String id, String afterMessageId, int limit);

  /** Writes the export of an event's messages to the audit log. */
  void recordExport(String id);

  /**
   * Returns the quarantined messages, each once for a group; none for an unknown event.
   *
   * @param cursor empty for the first page
   */
  HoldPage held(String id, String cursor, int limit);

  /**
   * Decides on quarantined messages in the name of the current author, and returns their number.
   * Only shard 0 stores decisions, and the shards apply them within seconds.
   *
   * @throws io.escrowmq.spi.protocol.BrokerException if a named message is not quarantined, or if
   *     the number is not the expected one
   */
  long decide(String id, QuarantineDecision decision);

  /**
   * Closes an event in the name of the current author. Idempotent; returns empty for an unknown
   * event. Fails while the event has quarantined messages.
   */
  Optional<RecoveryEvent> close(String id);
}
