package io.escrowmq.tx;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.security.ExternalNames;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Proposal;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Verdict;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Applies operators' decisions. Each needs a reason and, if the four-eyes rule is enabled, two
 * operators. A proposal is a row of the store, written in one batch with its audit record, and a
 * second operator must confirm it. The decision itself goes through the coordinator like any other.
 * Blocks; throws {@link io.escrowmq.spi.storage.StorageException}. Thread-safe.
 */
public final class OperatorDecisions {

  /** The maximum length of a reason, in characters. */
  public static final int MAX_REASON_LENGTH = 500;

  /** The maximum length of an operator's name, in characters. */
  public static final int MAX_OPERATOR_LENGTH = 128;

  /** The table of decisions that wait for a second operator, keyed by hold id. */
  public static final String PROPOSALS_TABLE = "tx-proposals";

  private static final int MAX_ATTEMPTS = 5;
  private static final int MAX_LISTED = 1000;

  /**
   * The number of proposals that are checked for expiry after a decision. The number is small, so
   * that a series of decisions does not scan all proposals each time.
   */
  private static final int MAX_SWEPT = 16;

  private final Storage storage;
  private final TimeSource time;
  private final TransactionCoordinator coordinator;
  private final FourEyes fourEyes;
  private final DecisionRecorder recorder;
  private final TransactionStateReader reader;
  private final DecisionLoop loop;

  public OperatorDecisions(
      Storage storage,
      TimeSource time,
      TransactionCoordinator coordinator,
      FourEyes fourEyes,
      DecisionRecorder recorder) {
    this.storage = storage;
    this.time = time;
    this.coordinator = coordinator;
    this.fourEyes = fourEyes;
    this.recorder = recorder;
    this.reader = new TransactionStateReader(storage);
    this.loop = new DecisionLoop(storage);
  }

  /** Builds the record of a manual decision that outlives the topic of the audit trail. */
  public interface DecisionRecorder {
    Mutation record(AuditTrail.Subject transaction, Decision decision, DecisionMaker operator);
  }

  /**
   * The configuration of the four-eyes rule, under which a manual decision needs two operators.
   *
   * @param required true if a decision needs a second, different operator
   * @param window how long a proposal waits for the second operator
   */
  public record FourEyes(boolean required, Duration window) {

    /** A single operator decides. */
    public static final FourEyes OFF = new FourEyes(false, Duration.ofMinutes(30));

    public FourEyes {
      if (window.isNegative() || window.isZero()) {
        throw new IllegalArgumentException("the window must be positive: " + window);
      }
    }
  }

  /**
   * Applies an operator's decision. Under the four-eyes rule, the first call only stores a
   * proposal, and a second operator's call with the same decision applies it.
   *
   * @param operator the operator's name, 1 to {@link #MAX_OPERATOR_LENGTH} characters
   * @param reason the reason, 1 to {@link #MAX_REASON_LENGTH} characters and not blank
   */
  public Verdict decide(TxHandle handle, Decision decision, String operator, String reason) {
    check(operator, reason);
    if (!fourEyes.required()) {
      return end(handle, decision, operator, reason);
    }
    DecisionMaker voter = DecisionMaker.operator(operator, reason);
    Vote vote =
        GuardedStages.await(
            loop.run(
                () -> readState(handle),
                (voteState, _) -> vote(handle, decision, voter, voteState)));
    return switch (vote) {
      case Vote.Waiting it -> it.verdict();
      // The transaction is already decided or unknown, so end() cannot bypass the second operator.
      // It only reports the state and records any conflict.
      case Vote.Closed _ -> end(handle, decision, operator, reason);
      case Vote.Agreed it -> {
        Proposal proposal = it.row().proposal();
        String both =
            reason + " (proposed by " + proposal.operator() + ": " + proposal.reason() + ")";
        Verdict verdict = end(handle, decision, it.row().confirmedBy(), both);
        discardOutdated(handle);
        yield verdict;
      }
    };
  }

  /**
   * Resumes check-backs for a parked transaction. One operator is enough, because nothing is
   * decided.
   *
   * @return false if the transaction is not parked
   */
  public boolean rearm(TxHandle handle, String operator, String reason) {
    check(operator, reason);
    return GuardedStages.await(coordinator.rearm(handle, DecisionMaker.operator(operator, reason)));
  }

  /**
   * Withdraws the transaction's proposal, even if another operator made it.
   *
   * @return false if there is no proposal
   */
  public boolean withdraw(TxHandle handle, String operator, String reason) {
    check(operator, reason);
    Optional<TableRow> row = storage.tables().get(PROPOSALS_TABLE, key(handle));
    if (row.isEmpty()) {
      return false;
    }
    Proposal proposal = ProposalRow.decode(row.get().value()).proposal();
    return GuardedStages.await(
            storage.write(
                WriteBatch.of(
                    require(row.get()),
                    new Mutation.Delete(PROPOSALS_TABLE, row.get().key()),
                    audit(
                        AuditTrail.Event.WITHDRAWN,
                        subject(handle),
                        DecisionMaker.operator(operator, reason),
                        proposal))))
        .applied();
  }

  /** Returns the transaction's proposal, unless it has expired. */
  public Optional<Proposal> proposal(TxHandle handle) {
    return storage
        .tables()
        .get(PROPOSALS_TABLE, key(handle))
        .map(row -> ProposalRow.decode(row.value()))
        .filter(row -> !row.expired(time.nowMs()))
        .map(ProposalRow::proposal);
  }

  /**
   * Returns at most 1000 unexpired proposals. Proposals for transactions that were decided in the
   * meantime are omitted.
   */
  public List<Proposal> proposals() {
    return rows().stream()
        .map(row -> ProposalRow.decode(row.value()))
        .filter(row -> !row.expired(time.nowMs()))
        .map(ProposalRow::proposal)
        .filter(it -> reader.read(TxHandle.parse(it.handle())) instanceof TransactionState.Open)
        .toList();
  }

  /** The result of an operator's request under the four-eyes rule. */
  private sealed interface Vote {

    /** The transaction is not decided yet. */
    record Waiting(Verdict verdict) implements Vote {}

    /** The transaction is already decided or unknown. */
    record Closed() implements Vote {}

    /** Two operators agree on the decision. */
    record Agreed(ProposalRow row) implements Vote {}
  }

  private record VoteState(TransactionState state, Optional<TableRow> row) {}

  private VoteState readState(TxHandle handle) {
    TransactionState state = reader.read(handle);
    return new VoteState(state, storage.tables().get(PROPOSALS_TABLE, key(handle)));
  }

  private Step<Vote> vote(
      TxHandle handle, Decision decision, DecisionMaker voter, VoteState voteState) {
    if (!(voteState.state() instanceof TransactionState.Open open)) {
      return new Step.Complete<>(new Vote.Closed());
    }
    Optional<ProposalRow> pending =
        voteState
            .row()
            .map(it -> ProposalRow.decode(it.value()))
            .filter(it -> !it.expired(time.nowMs()));
    if (pending.isEmpty()) {
      Proposal proposal = proposed(handle, decision, voter);
      Vote vote = new Vote.Waiting(new Verdict.Proposed(proposal));
      return put(new ProposalRow(proposal, ""), voteState, open, voter, vote);
    }
    Proposal proposal = pending.get().proposal();
    if (proposal.decision() != decision) {
      return new Step.Complete<>(new Vote.Waiting(new Verdict.OtherProposed(proposal)));
    }
    if (!pending.get().confirmedBy().isEmpty()) {
      return new Step.Complete<>(new Vote.Agreed(pending.get()));
    }
    if (ExternalNames.mayBeSamePerson(proposal.operator(), voter.identity())) {
      return new Step.Complete<>(new Vote.Waiting(new Verdict.SecondOperatorNeeded(proposal)));
    }
    // Stores both names before deciding, so that a later reader of the row sees that both operators
    // agreed.
    ProposalRow confirmed = new ProposalRow(proposal, voter.identity());
    return put(confirmed, voteState, open, voter, new Vote.Agreed(confirmed));
  }

  private Proposal proposed(TxHandle handle, Decision decision, DecisionMaker voter) {
    long nowMs = time.nowMs();
    long untilMs = nowMs + fourEyes.window().toMillis();
    return new Proposal(
        handle.toString(), decision, voter.identity(), voter.reason(), nowMs, untilMs);
  }

  /**
   * Writes the row with its audit record, unless the row changed or the transaction was decided in
   * the meantime.
   */
  private Step<Vote> put(
      ProposalRow row,
      VoteState voteState,
      TransactionState.Open open,
      DecisionMaker voter,
      Vote vote) {
    TxHandle handle = TxHandle.parse(row.proposal().handle());
    long version = voteState.row().map(TableRow::version).orElse(Mutation.Require.ABSENT);
    AuditTrail.Event event =
        row.confirmedBy().isEmpty() ? AuditTrail.Event.PROPOSED : AuditTrail.Event.CONFIRMED;
    return new Step.Write<>(
        WriteBatch.of(
            new Mutation.RequireHeld(handle.holdId()),
            new Mutation.Require(PROPOSALS_TABLE, key(handle), version),
            new Mutation.Put(PROPOSALS_TABLE, key(handle), row.encode()),
            audit(event, TransactionStateMachine.subject(handle, open), voter, row.proposal())),
        receipt ->
            receipt.applied()
                ? new Step.Complete<>(vote)
                : new Step.Retry<>(
                    MAX_ATTEMPTS,
                    "other operators are deciding "
                        + handle
                        + " at the same time; check its state and retry"));
  }

  private Verdict end(TxHandle handle, Decision decision, String operator, String reason) {
    DecisionMaker decider = DecisionMaker.operator(operator, reason);
    DecisionRequest request =
        new DecisionRequest(handle, "", decision, decider)
            .with(recorder.record(subject(handle), decision, decider));
    return verdict(GuardedStages.await(coordinator.end(request)));
  }

  /** Converts the coordinator's result to the verdict that operators see. */
  public static Verdict verdict(Ended ended) {
    return switch (ended) {
      case Ended.Decided it ->
          new Verdict.Decided(
              DecisionRequest.fromProducerDecision(it.decision()).orElseThrow(), it.repeated());
      case Ended.Conflict it ->
          new Verdict.Conflict(DecisionRequest.fromProducerDecision(it.recorded()).orElseThrow());
      // WrongGroup is reported as NotFound, to reveal nothing about another group's transaction.
      case Ended.NotFound _, Ended.WrongGroup _ -> new Verdict.NotFound();
      case Ended.StillOpen _ ->
          throw new BrokerException(
              ErrorCode.ILLEGAL_OPERATION,
              "the transaction stays open: its sender has no producer group, and may be another service",
              GrouplessProducer.ROLLBACK_REMEDY);
    };
  }

  /** Deletes the proposal of the decided transaction, and some expired proposals. */
  private void discardOutdated(TxHandle decided) {
    storage.tables().get(PROPOSALS_TABLE, key(decided)).ifPresent(this::discard);
    storage.tables().scan(PROPOSALS_TABLE, Bytes.EMPTY, Optional.empty(), MAX_SWEPT).stream()
        .filter(row -> ProposalRow.decode(row.value()).expired(time.nowMs()))
        .forEach(this::discard);
  }

  private void discard(TableRow row) {
    GuardedStages.await(
        storage.write(
            WriteBatch.of(require(row), new Mutation.Delete(PROPOSALS_TABLE, row.key()))));
  }

  private List<TableRow> rows() {
    return storage.tables().scan(PROPOSALS_TABLE, Bytes.EMPTY, Optional.empty(), MAX_LISTED);
  }

  private AuditTrail.Subject subject(TxHandle handle) {
    return reader.read(handle) instanceof TransactionState.Open open
        ? TransactionStateMachine.subject(handle, open)
        : new AuditTrail.Subject(handle.toString(), "", "", "");
  }

  private Mutation.Append audit(
      AuditTrail.Event event,
      AuditTrail.Subject subject,
      DecisionMaker decider,
      Proposal proposal) {
    return AuditTrail.append(
        event,
        subject,
        decider,
        time.nowMs(),
        Map.of(
            "requested", proposal.decision().name(),
            "proposedBy", proposal.operator(),
            "until", proposal.untilMs()));
  }

  private static Mutation.Require require(TableRow row) {
    return new Mutation.Require(PROPOSALS_TABLE, row.key(), row.version());
  }

  private static Bytes key(TxHandle handle) {
    return TransactionStateMachine.rowKey(handle.holdId());
  }

  /**
   * Throws {@link IllegalArgumentException} if the name or the reason is blank or too long for the
   * audit record.
   */
  public static void check(String operator, String reason) {
    if (operator.isBlank() || operator.length() > MAX_OPERATOR_LENGTH) {
      throw new IllegalArgumentException(
          "the operator's name must have 1 to " + MAX_OPERATOR_LENGTH + " characters");
    }
    if (reason.isBlank() || reason.length() > MAX_REASON_LENGTH) {
      throw new IllegalArgumentException(
          "a manual decision requires a reason of 1 to " + MAX_REASON_LENGTH + " characters");
    }
  }
}
