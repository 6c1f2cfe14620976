package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refusal;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxReport.RejectedRow;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Checks each message of a relay like a plain send, and names the caller to the broker, which
 * compares the caller with the source's owner.
 */
record CheckedOutboxes(BrokerServices broker, PermissionChecker permissionChecker)
    implements OutboxServices {

  @Override
  public CompletionStage<OutboxPosition> claim(OutboxLease lease) {
    return asCaller(user -> broker.outboxes().claim(lease.withUser(user)));
  }

  @Override
  public CompletionStage<OutboxAppendResult> append(OutboxBatch batch) {
    return asCaller(user -> {
      List<SendRequest> checked = new ArrayList<>();
      List<Refusal> refusals = refusals(batch.messages(), checked);
      return refusals.isEmpty()
          ? broker
              .outboxes()
              .append(
                  new OutboxBatch(
                      batch.lease().withUser(user), batch.sequence(), batch.identity(), checked))
          : CompletableFuture.completedStage(new OutboxAppendResult.Refused(refusals));
    });
  }

  /** Adds each permitted message to {@code checked}, in the form that is stored. */
  private List<Refusal> refusals(List<SendRequest> messages, List<SendRequest> checked) {
    CheckedSending sending = new CheckedSending(broker, permissionChecker);
    List<Refusal> refusals = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      try {
        checked.add(requireSenderPub(sending.requirePub(messages.get(i))));
      } catch (BrokerException e) {
        refusals.add(new Refusal(i, e.code().kind() == ErrorCode.Kind.USER, e.describe()));
      }
    }
    return refusals;
  }

  @Override
  public CompletionStage<Optional<List<Boolean>>> reconcile(
      OutboxLease lease, OutboxReconciliation request) {
    return asCaller(user -> broker.outboxes().reconcile(lease.withUser(user), request));
  }

  @Override
  public CompletionStage<SourceUse> probe(OutboxLease lease, long undecidedMs) {
    return asCaller(user -> broker.outboxes().probe(lease.withUser(user), undecidedMs));
  }

  @Override
  public CompletionStage<OutboxReport.Response> report(OutboxLease lease, OutboxReport report) {
    return asCaller(user -> broker.outboxes().report(lease.withUser(user), report));
  }

  @Override
  public CompletionStage<Void> wake(String source, String unverifiedUser) {
    return asCaller(user -> broker.outboxes().wake(source, user));
  }

  @Override
  public CompletionStage<Boolean> awaitWake(OutboxLease lease, Duration wait) {
    return asCaller(user -> broker.outboxes().awaitWake(lease.withUser(user), wait));
  }

  private <T> CompletionStage<T> asCaller(Function<String, CompletionStage<T>> call) {
    return PermissionChecker.checkThenCall(
        this::requirePublisher, () -> call.apply(permissionChecker.caller().userName()));
  }

  /**
   * The name is unverified, so it only restricts, and the error does not reveal that user's ACL.
   */
  private SendRequest requireSenderPub(SendRequest message) {
    Caller relay = permissionChecker.caller();
    String sender =
        MessageProperties.find(message.propertiesText(), OutboxBatch.SENDER_PROPERTY)
            .orElse(relay.userName());
    if (sender.equals(relay.userName())) {
      return message;
    }
    Caller caller =
        new Caller(permissionChecker.authority().principal(sender), relay.address(), _ -> {});
    try {
      new CheckedSending(broker, permissionChecker.forCaller(caller)).requirePub(message);
      return CheckedSagas.alsoAs(sender, message);
    } catch (BrokerException e) {
      throw e.code() == ErrorCode.NO_PERMISSION
          ? permissionChecker.rejection(
              "user %s has written this row, and may not send it to %s: grant that user Pub, or discard the row"
                  .formatted(sender, message.topic()))
          : e;
    }
  }

  private void requirePublisher() {
    Principal user = permissionChecker.user();
    if (!user.isPublisher(permissionChecker.caller().address())) {
      throw permissionChecker.rejection(
          "user %s may not relay an outbox: the permission Pub on a topic is required"
              .formatted(user.name()));
    }
  }

  @Override
  public OutboxAdmin admin() {
    return new CheckedAdmin(broker.outboxes().admin(), permissionChecker);
  }

  private record CheckedAdmin(OutboxAdmin admin, PermissionChecker permissionChecker)
      implements OutboxAdmin {

    @Override
    public List<OutboxStatus> list() {
      permissionChecker.requireCluster(PermissionChecker.LIST);
      return admin.list();
    }

    @Override
    public List<RejectedRows> rejected() {
      permissionChecker.requireCluster(PermissionChecker.LIST);
      return admin.rejected().stream()
          .map(it -> new RejectedRows(it.outbox(), visible(it.rows())))
          .toList();
    }

    private List<RejectedRow> visible(List<RejectedRow> rows) {
      MessagePermissions permissions = permissionChecker.messages(PermissionChecker.READ);
      return permissionChecker
          .filterAllowed(rows, row -> permissions.refusal(row.topic(), List.of()))
          .stream()
          .map(this::masked)
          .toList();
    }

    /** The broker parses only the bodies of sagas, so no other reason can quote a body. */
    private RejectedRow masked(RejectedRow row) {
      if (!row.topic().equals(SagaDesk.TOPIC)) {
        return row;
      }
      String reason = permissionChecker.bodies().showError(List.of(row.topic()), row.reason());
      return new RejectedRow(
          row.messageId(), row.topic(), row.keys(), row.orderingKey(), row.createdAtMs(), reason);
    }

    @Override
    public Optional<Long> resend(String source, List<String> messageIds) {
      permissionChecker.requireRole(Role.OPERATE, "resend rows of an outbox");
      if (permissionChecker.hasDeniedTopics()) {
        requireNoDeniedRow(source, messageIds);
      }
      return permissionChecker.asAuthor(() -> admin.resend(source, messageIds));
    }

    private void requireNoDeniedRow(String source, List<String> messageIds) {
      Set<String> allowed =
          admin.rejected().stream()
              .filter(it -> it.outbox().lease().source().equals(source))
              .flatMap(it -> it.rows().stream())
              .filter(row ->
                  permissionChecker
                      .messageDenial(row.topic(), List.of(), PermissionChecker.PUB)
                      .isEmpty())
              .map(RejectedRow::messageId)
              .collect(Collectors.toSet());
      if (messageIds.isEmpty() || !allowed.containsAll(messageIds)) {
        throw permissionChecker.rejection(
            "user %s is denied some topics, and may resend only listed rows of other topics, by their ids"
                .formatted(permissionChecker.user().name()));
      }
    }

    @Override
    public boolean assign(String source, String user) {
      permissionChecker.requireRole(Role.ADMIN, "assign an outbox to a user");
      return permissionChecker.asAuthor(() -> admin.assign(source, user));
    }

    @Override
    public boolean dismiss(String source) {
      permissionChecker.requireRole(Role.OPERATE, "dismiss an outbox");
      return permissionChecker.asAuthor(() -> admin.dismiss(source));
    }
  }
}
