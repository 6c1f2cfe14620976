package io.escrowmq.spi.protocol.transactions;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Moves a multi-message transaction without messages to another shard, where the transaction keeps
 * its id. A router needs the move if clients open a transaction before they name its first message.
 * Afterwards, the first shard reports the transaction only through this interface.
 *
 * <p>Non-blocking and idempotent. Calls fail like those of {@link
 * io.escrowmq.spi.protocol.JointServices}.
 */
public interface TransactionMoves {

  /** Looks a key up among the transactions that this shard has opened. Opens nothing. */
  CompletionStage<KeyLookup> find(String producerGroup, String key);

  /** Finds a transaction that this shard has or had. */
  CompletionStage<Location> locate(String transactionId, String producerGroup);

  /**
   * Gives an open transaction up for another shard, unless the transaction has messages or has
   * moved before.
   */
  CompletionStage<Location> move(String transactionId, String producerGroup, int toShard);

  /**
   * Completes a move on its target. The move must come from another shard, and never from a client.
   */
  CompletionStage<Location> adopt(Move move);

  /**
   * A shard's knowledge of a transaction.
   *
   * @param move present if the transaction has left this shard
   * @param decision present if the transaction was decided on this shard
   */
  record Location(Optional<Move> move, Optional<TransactionEntry.Decision> decision) {}

  /**
   * A transaction that has left its first shard.
   *
   * @param clientId the client that opened the transaction
   * @param firstCheckAtMs the time of the first check-back, in milliseconds since the epoch
   */
  record Move(
      String transactionId,
      int toShard,
      String producerGroup,
      String key,
      String clientId,
      long firstCheckAtMs) {}

  /**
   * The result of {@link #find}.
   *
   * @param transactionId the id that this shard gives the key's transaction
   * @param location empty if the shard does not remember that transaction
   */
  record KeyLookup(String transactionId, Optional<Location> location) {}
}
