package io.escrowmq.tx.requests;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.TransactionServices.Approval;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * A request from any source to decide a single-message or multi-message transaction.
 *
 * @param producerGroup compared with the group that began the transaction, except for {@link
 *     DecisionMaker.Kind#OPERATOR} and {@link DecisionMaker.Kind#POLICY}
 * @param decision empty if the producer does not know the outcome yet
 * @param named for a multi-message commit, the sequence numbers of the messages that become
 *     visible; all of them must have been added, and any other added messages are discarded. If
 *     empty, all added messages are committed. Ignored for a rollback
 * @param decider the originator of the decision
 * @param awaited false if no caller waits for the outcome, so that the store may delay the write
 * @param approval the permission check, which runs before anything else; empty for callers that may
 *     decide any transaction
 * @param alongside further mutations of the batch that decides
 */
public record DecisionRequest(
    TxHandle handle,
    String producerGroup,
    Optional<Decision> decision,
    Optional<SortedSet<Integer>> named,
    DecisionMaker decider,
    boolean awaited,
    Optional<Approval> approval,
    List<Mutation> alongside) {

  private static final Optional<Decision> COMMIT = Optional.of(Decision.COMMIT);
  private static final Optional<Decision> ROLLBACK = Optional.of(Decision.ROLLBACK);

  /** Creates the request of a caller that may decide any transaction and waits for the outcome. */
  public DecisionRequest(
      TxHandle handle, String producerGroup, Decision decision, DecisionMaker decider) {
    this(
        handle,
        producerGroup,
        Optional.of(decision),
        Optional.empty(),
        decider,
        true,
        Optional.empty(),
        List.of());
  }

  /** Returns the request with a mutation that takes effect only together with the decision. */
  public DecisionRequest with(Mutation mutation) {
    return new DecisionRequest(
        handle, producerGroup, decision, named, decider, awaited, approval, List.of(mutation));
  }

  /**
   * Converts a producer's END request for a half message. Both numbers of its handle must be 0 or
   * greater.
   */
  public static DecisionRequest of(
      TransactionServices.EndRequest request, Optional<Approval> approval) {
    return new DecisionRequest(
        new TxHandle(request.handle().commitLogOffset(), request.handle().queueOffset()),
        request.producerGroup(),
        fromProducerDecision(request.decision()),
        Optional.empty(),
        DecisionMaker.member(request.clientId(), request.producerGroup(), request.fromCheck()),
        request.awaited(),
        approval,
        List.of());
  }

  /** Converts a producer's END request for a multi-message transaction. */
  public static DecisionRequest of(
      TxHandle transaction, JointServices.EndRequest request, boolean awaited) {
    return new DecisionRequest(
        transaction,
        request.producerGroup(),
        fromProducerDecision(request.decision()),
        request.named(),
        DecisionMaker.member(request.clientId(), request.producerGroup(), request.fromCheck()),
        awaited,
        Optional.empty(),
        List.of());
  }

  /**
   * Converts a producer's decision. Returns empty if the producer does not know the outcome yet.
   */
  public static Optional<Decision> fromProducerDecision(
      TransactionServices.Decision producerDecision) {
    return switch (producerDecision) {
      case COMMIT -> COMMIT;
      case ROLLBACK -> ROLLBACK;
      case UNKNOWN -> Optional.empty();
    };
  }

  /** Whether an operator makes the request. */
  public boolean isManual() {
    return decider.kind() == DecisionMaker.Kind.OPERATOR;
  }
}
