package io.escrowmq.simulation.steps;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.simulation.driver.ApplicationClient;
import io.escrowmq.simulation.driver.SimulatedBroker;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.HeldMessages;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.Transaction;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Verdict;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;

/** Transactions of every kind, and every way to decide them. */
final class TransactionSteps {
  static final List<StepKind> KINDS =
      List.of(
          StepKind.of(SendHalfMessage.class, 3, c -> new SendHalfMessage(c.draft(c.topic()))),
          StepKind.of(
              BeginTransaction.class,
              3,
              c -> new BeginTransaction(c.drafts(), c.oneIn(4) ? c.between(1, 60) : 0)),
          StepKind.of(CommitSubset.class, 2, c -> new CommitSubset(c.pick(), c.pick())),
          StepKind.of(
              BeginOrderedTransaction.class,
              4,
              c -> new BeginOrderedTransaction(List.of(c.draft(c.topic()), c.draft(c.topic())))),
          StepKind.of(Decide.class, 4, c -> new Decide(c.pick(), !c.oneIn(4), c.of(Decider.class)))
              .always(),
          StepKind.of(
              DecideAgain.class,
              1,
              c -> new DecideAgain(c.pick(), c.oneIn(2), c.of(Decider.class))),
          StepKind.of(RunCheckBacks.class, 2, c -> new RunCheckBacks(c.oneIn(2))),
          StepKind.of(LimitCheckBacks.class, 1, c -> new LimitCheckBacks(!c.oneIn(4))),
          StepKind.of(ResumeCheckBacks.class, 1, c -> new ResumeCheckBacks(c.pick())));

  private static final String GROUP = ApplicationClient.PRODUCER_GROUP;
  private static final String CLIENT = ApplicationClient.CLIENT_ID;

  /** The time in which a resize notices a decision. */
  private static final Duration RESIZE_DELAY = Duration.ofMillis(250);

  private TransactionSteps() {}

  enum Decider {
    PRODUCER,
    POLLING_PRODUCER,
    OPERATOR
  }

  private enum Response {
    DECIDED,
    REPEATED,
    CONFLICT,
    OTHER;

    static Response decided(boolean repeated) {
      return repeated ? REPEATED : DECIDED;
    }
  }

  record SendHalfMessage(Draft draft) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      ApplicationClient client = broker.client();
      client.awaitQuota();
      SentMessage message = client.create(draft);
      SendRequest request =
          client.request(
              message,
              Map.of(
                  MessageProperties.TRANSACTION, "true", MessageProperties.PRODUCER_GROUP, GROUP));
      Optional<TxHandle> handle =
          client
              .attemptSend(draft.topic(), () -> client.await(client.sending(message).send(request)))
              .map(receipt -> new TxHandle(receipt.positions().getFirst(), receipt.queueOffset()));
      handle.ifPresent(it ->
          broker
              .model()
              .held()
              .begin(
                  new Transaction(
                      it.toString(), Transaction.Kind.HALF_MESSAGE, List.of(message), 0)));
      return handle.isPresent();
    }
  }

  record BeginTransaction(List<Draft> drafts, int delayMinutes) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      if (!mustAccept(broker, drafts)) {
        return false;
      }
      ApplicationClient client = broker.client();
      client.awaitQuota();
      List<SentMessage> messages = drafts.stream().map(client::create).toList();
      boolean delayed = delayMinutes > 0;
      long dueMs = delayed ? broker.nowMs() + Duration.ofMinutes(delayMinutes).toMillis() : 0;
      Map<String, String> delay =
          delayed ? Map.of(MessageProperties.DELIVER_AT_MS, Long.toString(dueMs)) : Map.of();
      var opening = new JointServices.OpenRequest(GROUP, keyOf(messages), CLIENT, Optional.empty());
      String handle =
          client
              .await(client.services().sending().multiMessageTransactions().open(opening))
              .transactionId();
      for (SentMessage message : messages) {
        var request =
            new JointServices.AddRequest(
                handle, messages.indexOf(message), client.request(message, delay));
        client.await(client.sending(message).multiMessageTransactions().add(request));
      }
      broker
          .model()
          .held()
          .begin(new Transaction(handle, Transaction.Kind.MULTI_MESSAGE, messages, dueMs));
      return true;
    }
  }

  record BeginOrderedTransaction(List<Draft> drafts) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      if (!mustAccept(broker, drafts)) {
        return false;
      }
      ApplicationClient client = broker.client();
      client.awaitQuota();
      List<SentMessage> messages = drafts.stream().map(client::create).toList();
      String handle = "";
      for (SentMessage message : messages) {
        var request =
            new JointServices.KeyedAddRequest(
                keyOf(messages), CLIENT, messages.indexOf(message), true, client.request(message));
        handle =
            client
                .await(client.sending(message).multiMessageTransactions().addByKey(request))
                .transactionId();
      }
      broker.model().held().begin(new Transaction(handle, Transaction.Kind.ORDERED, messages, 0));
      return true;
    }
  }

  record Decide(Pick transaction, boolean commit, Decider by) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return transaction.from(
          broker.model().held().undecided(), it -> decide(broker, it, commit, by));
    }
  }

  /** Commits a transaction without one of its messages, which must never become visible. */
  record CommitSubset(Pick transaction, Pick omitted) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return transaction.from(
          broker.model().held().undecided().stream()
              .filter(it -> it.messages().size() > 1)
              .toList(),
          whole ->
              omitted.from(
                  whole.messages(),
                  it -> decide(broker, whole.without(it), true, Decider.PRODUCER)));
    }
  }

  /** Repeats or contradicts a decision. */
  record DecideAgain(Pick transaction, boolean commit, Decider by) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      return transaction.from(
          broker.model().held().decided(),
          it ->
              mayAsk(broker, it)
                  && request(
                      broker,
                      it.transaction(),
                      commit,
                      by,
                      it.committed() == commit ? Response.REPEATED : Response.CONFLICT));
    }

    /** A producer's permission is checked against the audit record, which must be readable. */
    private boolean mayAsk(SimulatedBroker broker, HeldMessages.Decided decided) {
      return by != Decider.POLLING_PRODUCER
          || !broker.node().spec().users()
          || (broker.node().isBucketReachable()
              && broker.nowMs() - decided.atMs() < broker.model().defaultRetention().toMillis());
    }
  }

  /**
   * Connects a producer, which either commits the transactions that it is asked about or is silent.
   */
  record RunCheckBacks(boolean answered) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      MessageBroker services = broker.node().broker();
      SimulatedConnection producer = new SimulatedConnection(CLIENT, broker.client()::caller);
      services.groups().heartbeat(producer, new Heartbeat(CLIENT, Set.of(GROUP), List.of()));
      broker.client().await(services.runCheckBacks());
      services.groups().connectionClosed(producer);
      List<TransactionHandle> handles =
          producer.pushes(ServerPush.CheckTransaction.class).stream()
              .map(ServerPush.CheckTransaction::handle)
              .toList();
      List<Transaction> asked =
          broker.model().held().undecided().stream()
              .filter(it -> handles.contains(wireHandle(it)))
              .toList();
      Invariant.IDEMPOTENCE.require(
          asked.size() == handles.size(),
          "%s check-backs came for the undecided %s",
          handles.size(),
          asked);
      if (answered) {
        asked.forEach(it -> decide(broker, it, true, Decider.PRODUCER));
      }
      return !asked.isEmpty();
    }
  }

  /** Makes the next round of check-backs park the transactions, or restores the default rules. */
  record LimitCheckBacks(boolean limited) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      CheckRulesDesk rules = broker.operator().transactions().rules();
      if (!limited) {
        return rules.remove(CheckRulesDesk.Scope.GROUP, GROUP, NodeSpec.ADMINISTRATOR);
      }
      Duration second = Duration.ofSeconds(1);
      rules.put(
          CheckRulesDesk.Scope.GROUP,
          GROUP,
          CheckRules.regular(second, second, 1, second).rules(),
          NodeSpec.ADMINISTRATOR);
      return true;
    }
  }

  /** Parks the undecided transactions, and resumes one of them. */
  record ResumeCheckBacks(Pick transaction) implements Step {
    @Override
    public boolean apply(SimulatedBroker broker) {
      new LimitCheckBacks(true).apply(broker);
      broker.deployment().advance(CheckRules.DEFAULT.interval());
      broker.client().await(broker.node().broker().runCheckBacks());
      return transaction.from(
          broker.model().held().undecided(),
          it ->
              broker
                  .operator()
                  .transactions()
                  .rearm(it.handle(), NodeSpec.ADMINISTRATOR, "simulated"));
    }
  }

  private static boolean decide(
      SimulatedBroker broker, Transaction transaction, boolean commit, Decider by) {
    boolean decided = request(broker, transaction, commit, by, Response.DECIDED);
    if (decided) {
      BrokerModel model = broker.model();
      boolean resizing = model.topics().stream().anyMatch(it -> model.isResizing(it.name()));
      int blocked = model.held().blocked();
      model.held().decide(transaction, commit, broker.nowMs());
      if (model.held().blocked() < blocked) {
        awaitReleases(broker);
      }
      if (resizing) {
        broker.inspector().inspect();
        broker.deployment().advance(RESIZE_DELAY);
        broker.deployment().inspect();
      }
    }
    return decided;
  }

  /** The release of several unblocked transactions can read their sizes on another thread. */
  private static void awaitReleases(SimulatedBroker broker) {
    Awaitility.await("the release of unblocked transactions")
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(30))
        .until(() ->
            broker.node().broker().statistics().get("transactions-blocked")
                <= broker.model().held().blocked());
  }

  private static boolean request(
      SimulatedBroker broker,
      Transaction transaction,
      boolean commit,
      Decider by,
      Response expected) {
    if (by != Decider.OPERATOR
        && !broker.model().topics().stream().allMatch(it -> broker.model().mayAccess(it.name()))) {
      return false;
    }
    TransactionEntry.Decision decision =
        commit ? TransactionEntry.Decision.COMMIT : TransactionEntry.Decision.ROLLBACK;
    Response response =
        switch (by) {
          case PRODUCER ->
              end(broker.client(), transaction, commit ? Decision.COMMIT : Decision.ROLLBACK);
          case POLLING_PRODUCER ->
              responseOf(
                  broker
                      .client()
                      .services()
                      .operations()
                      .transactionAdmin()
                      .pullChecks()
                      .answer(transaction.handle(), GROUP, decision, CLIENT));
          case OPERATOR ->
              responseOf(
                  broker
                      .operator()
                      .transactions()
                      .decide(transaction.handle(), decision, NodeSpec.ADMINISTRATOR, "simulated"));
        };
    Invariant.IDEMPOTENCE.require(
        response == expected,
        "the %s of %s returned %s instead of %s",
        decision,
        transaction,
        response,
        expected);
    return true;
  }

  private static Response end(
      ApplicationClient client, Transaction transaction, Decision decision) {
    SendServices sending = client.services().sending();
    return responseOf(
        transaction.kind() == Transaction.Kind.HALF_MESSAGE
            ? client.await(
                sending
                    .transactions()
                    .end(
                        new TransactionServices.EndRequest(
                            wireHandle(transaction), GROUP, CLIENT, "", decision, false, true)))
            : client.await(
                sending
                    .multiMessageTransactions()
                    .end(
                        new JointServices.EndRequest(
                            transaction.handle(),
                            GROUP,
                            CLIENT,
                            decision,
                            transaction.sequences().filter(_ -> decision == Decision.COMMIT),
                            false))));
  }

  private static Response responseOf(Object result) {
    return switch (result) {
      case Verdict.Decided it -> Response.decided(it.repeated());
      case TransactionServices.Ended.Decided it -> Response.decided(it.repeated());
      case JointServices.Ended.Decided it -> Response.decided(it.repeated());
      case Verdict.Conflict _,
          TransactionServices.Ended.Conflict _,
          JointServices.Ended.Conflict _ ->
          Response.CONFLICT;
      default -> Response.OTHER;
    };
  }

  private static boolean mustAccept(SimulatedBroker broker, List<Draft> drafts) {
    return drafts.stream().allMatch(it -> broker.model().mustAccept(it.topic()));
  }

  private static String keyOf(List<SentMessage> messages) {
    return "transaction-" + messages.getFirst().id();
  }

  private static TransactionHandle wireHandle(Transaction transaction) {
    return TxHandle.parse(transaction.handle()).wire();
  }
}
