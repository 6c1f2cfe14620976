package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.ProposalValidity;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionContents;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.tx.OperatorDecisions;
import io.escrowmq.tx.TransactionCoordinator;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Lets operators query transactions and decide them manually. Changes are subject to the broker's
 * admission control.
 */
public final class BrokerTransactionAdmin implements TransactionDesk {

  private final TransactionCoordinator coordinator;
  private final OperatorDecisions decisions;
  private final CheckRulesDesk rules;
  private final BrokerAdmissionControl admissionControl;
  private final Authority authority;

  public BrokerTransactionAdmin(
      TransactionCoordinator coordinator,
      OperatorDecisions decisions,
      CheckRulesDesk rules,
      BrokerAdmissionControl admissionControl,
      Authority authority) {
    this.coordinator = coordinator;
    this.decisions = decisions;
    this.rules = rules;
    this.admissionControl = admissionControl;
    this.authority = authority;
  }

  /** Records manual decisions in the audit log, which has its own retention. */
  public static OperatorDecisions.DecisionRecorder recorder(StoredAuditLog audit) {
    return (transaction, decision, operator) ->
        audit.record(
            Author.of(operator.identity(), Author.current().from(), operator.reason()),
            "transaction.decide",
            transaction.handle(),
            Map.of(),
            new TreeMap<>(
                Map.of(
                    "decision",
                    decision.name(),
                    "group",
                    transaction.producerGroup(),
                    "key",
                    transaction.uniqueKey(),
                    "queue",
                    transaction.queue())));
  }

  @Override
  public CheckRulesDesk rules() {
    return rules;
  }

  @Override
  public TransactionContents contents() {
    return (handle, from, limit) ->
        checked(() -> coordinator.contents().of(TxHandle.parse(handle), from, limit));
  }

  @Override
  public OrderingWaits orderingWaits() {
    return coordinator.multiMessage().orderingWaits();
  }

  @Override
  public PullChecks pullChecks() {
    return new PullChecks() {
      @Override
      public Page open(String producerGroup, int limit, Optional<String> cursor) {
        return list(
            new Query(
                Set.of(),
                Optional.of(producerGroup),
                Optional.empty(),
                Optional.empty(),
                0,
                limit,
                cursor));
      }

      @Override
      public Optional<Message> message(String handle, String group) {
        return find(handle)
            .map(Details::entry)
            .filter(entry -> entry.producerGroup().equals(group))
            .filter(entry -> !entry.topic().equals(JointServices.TOPIC))
            .flatMap(_ -> contents().of(handle, 0, 1).stream().findFirst())
            .flatMap(TransactionContents.Part::message);
      }

      @Override
      public Verdict answer(String handle, String group, Decision decision, String identity) {
        DecisionMaker answerer = new DecisionMaker(DecisionMaker.Kind.PULL_CHECK, identity, "");
        return checkedWrite(() -> {
          DecisionRequest request =
              new DecisionRequest(TxHandle.parse(handle), group, decision, answerer);
          return OperatorDecisions.verdict(BrokerExceptions.await(coordinator.end(request)));
        });
      }
    };
  }

  @Override
  public Page list(Query query) {
    return checked(() -> coordinator.register().list(query));
  }

  @Override
  public List<UndecidedCount> counts(TransactionEntry.State state) {
    return checked(() -> coordinator.register().counts(state));
  }

  @Override
  public Optional<Details> find(String handle) {
    return checked(() -> {
      TxHandle parsed = TxHandle.parse(handle);
      return coordinator
          .register()
          .find(parsed)
          .map(found ->
              new Details(
                  found.entry(), found.events(), found.complete(), decisions.proposal(parsed)));
    });
  }

  @Override
  public Trail trail(TrailQuery query) {
    return checked(() -> coordinator.register().events(query));
  }

  @Override
  public Verdict decide(String handle, Decision decision, String operator, String reason) {
    return checkedWrite(() -> {
      TxHandle parsed = TxHandle.parse(handle);
      if (authority.fourEyes()) {
        decisions
            .proposal(parsed)
            .flatMap(it -> ProposalValidity.reasonToWithdraw(authority, it.operator()))
            .ifPresent(why -> decisions.withdraw(parsed, operator, why));
      }
      return decisions.decide(parsed, decision, operator, reason);
    });
  }

  @Override
  public boolean rearm(String handle, String operator, String reason) {
    return checkedWrite(() -> decisions.rearm(TxHandle.parse(handle), operator, reason));
  }

  @Override
  public boolean withdraw(String handle, String operator, String reason) {
    return checkedWrite(() -> decisions.withdraw(TxHandle.parse(handle), operator, reason));
  }

  @Override
  public List<Proposal> proposals() {
    return checked(decisions::proposals);
  }

  private <T> T checkedWrite(Supplier<T> call) {
    return checked(() -> {
      admissionControl.checkOpen();
      return call.get();
    });
  }

  private static <T> T checked(Supplier<T> call) {
    return BrokerExceptions.translate(
        call,
        "See docs/operating/transactions.md for handles, cursors, limits and manual"
            + " decisions.");
  }
}
