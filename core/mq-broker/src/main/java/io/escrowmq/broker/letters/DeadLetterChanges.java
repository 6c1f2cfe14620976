package io.escrowmq.broker.letters;

/** Changes dead letters for operators. Blocking and thread-safe. */
public interface DeadLetterChanges {
  /**
   * Resends, moves or purges dead letters, or previews the change. Each dead letter changes
   * atomically, together with an audit record, so a failed call can be repeated.
   *
   * @throws io.escrowmq.spi.protocol.BrokerException if the group does not exist or reads no retry
   *     topic, or if the target topic rejects a message
   */
  DeadLetterChange.Effect change(DeadLetterChange change);
}
