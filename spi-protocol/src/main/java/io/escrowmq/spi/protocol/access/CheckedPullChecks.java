package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Message;
import java.util.Optional;

/**
 * Checks the permissions of a producer that polls for its open transactions. The producer sees only
 * the transactions that it may decide.
 */
record CheckedPullChecks(
    BrokerServices broker, TransactionDesk admin, PermissionChecker permissionChecker)
    implements PullChecks {

  @Override
  public TransactionDesk.Page open(String producerGroup, int limit, Optional<String> cursor) {
    Principal _ = permissionChecker.user();
    TransactionDesk.Page page = admin.pullChecks().open(producerGroup, limit, cursor);
    return new TransactionDesk.Page(
        page.entries().stream().filter(this::mayDecide).toList(), page.cursor());
  }

  @Override
  public Optional<Message> message(String handle, String producerGroup) {
    return belongsToGroup(handle, producerGroup)
        ? admin.pullChecks().message(handle, producerGroup)
        : Optional.empty();
  }

  @Override
  public TransactionDesk.Verdict answer(
      String handle, String producerGroup, TransactionEntry.Decision decision, String identity) {
    return belongsToGroup(handle, producerGroup)
        ? admin.pullChecks().answer(handle, producerGroup, decision, identity)
        : new TransactionDesk.Verdict.NotFound();
  }

  /**
   * Whether the transaction belongs to the group. Throws if the caller may not decide the
   * transaction.
   */
  private boolean belongsToGroup(String handle, String producerGroup) {
    permissionChecker.requireProducer();
    Optional<TransactionEntry> found =
        admin
            .find(handle)
            .map(TransactionDesk.Details::entry)
            .filter(entry -> entry.producerGroup().equals(producerGroup));
    found.ifPresent(entry -> permissionChecker.require(toDecide(entry)));
    found
        .flatMap(this::heldSagaMessage)
        .ifPresent(held -> CheckedSagas.requireToDecide(broker, permissionChecker, held));
    return found.isPresent();
  }

  private boolean mayDecide(TransactionEntry entry) {
    return permissionChecker.allows(toDecide(entry))
        && (!entry.topic().equals(SagaDesk.TOPIC)
            || heldSagaMessage(entry)
                .filter(held -> CheckedSagas.mayDecide(broker, permissionChecker, held))
                .isPresent());
  }

  private Optional<Message> heldSagaMessage(TransactionEntry entry) {
    return entry.topic().equals(SagaDesk.TOPIC)
        ? admin.pullChecks().message(entry.handle(), entry.producerGroup())
        : Optional.empty();
  }

  private static Need toDecide(TransactionEntry entry) {
    return ProducerRights.toDecide(entry.topic(), entry.producerGroup());
  }
}
