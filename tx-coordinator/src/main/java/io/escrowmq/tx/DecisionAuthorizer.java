package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionDesk.Details;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import java.util.Optional;

/**
 * Checks whether a caller may decide a transaction, based on the stored topic and producer group.
 * The claims in the request itself are not trusted. Thread-safe.
 */
final class DecisionAuthorizer {

  private final TransactionStateReader reader;
  private final TransactionQueryService register;
  private final Escrow escrow;
  private final CheckChannel channel;

  DecisionAuthorizer(
      TransactionStateReader reader,
      TransactionQueryService register,
      Escrow escrow,
      CheckChannel channel) {
    this.reader = reader;
    this.register = register;
    this.escrow = escrow;
    this.channel = channel;
  }

  TransactionStateReader reader() {
    return reader;
  }

  TransactionQueryService register() {
    return register;
  }

  /**
   * Whether authorizing the request needs the message itself. If so, the cached state is not
   * enough, and the caller must use {@link #read}.
   */
  boolean needsMessage(DecisionRequest request, TransactionState.Open open) {
    return request.approval().filter(it -> it.needsMessage(open.queue().topic())).isPresent();
  }

  void authorize(DecisionRequest request, TransactionState.Open open) {
    request
        .approval()
        .ifPresent(it -> it.ask(open.queue().topic(), open.attributes().producerGroup()));
  }

  /**
   * Reads the state of the transaction, and checks that the caller has permission for the
   * transaction's topic and producer group. Blocks.
   */
  TransactionState read(DecisionRequest request) {
    TransactionState known = reader.read(request.handle());
    if (known instanceof TransactionState.Open open) {
      authorize(request, open);
      if (needsMessage(request, open)) {
        // If the hold is gone, the transaction was decided meanwhile and cannot change any more.
        escrow
            .get(request.handle().holdId())
            .ifPresent(held -> request.approval().orElseThrow().askAbout(held.message()));
      }
    } else if (request.approval().isPresent()) {
      // The hold no longer exists, so take the topic and group from the audit trail, if the record
      // is still retained.
      Optional<TransactionEntry> decided = register.find(request.handle()).map(Details::entry);
      request
          .approval()
          .get()
          .ask(
              decided.map(TransactionEntry::topic).orElse(""),
              decided.map(TransactionEntry::producerGroup).orElse(""));
    }
    return known;
  }

  /**
   * Whether the request is a rollback by a producer that may belong to another service than the
   * sender (T18). Such a producer finds no local transaction, even if the sender has committed.
   */
  boolean isUnverifiedRollback(DecisionRequest request, TransactionState.Open open) {
    HoldAttributes held = open.attributes();
    DecisionMaker decider = request.decider();
    return switch (decider.kind()) {
      // A client need not mark its answer to a check-back as such.
      case PRODUCER, CHECK_ANSWER, PULL_CHECK ->
          request.decision().orElseThrow() == Decision.ROLLBACK
              && !channel.isSameService(
                  decider,
                  new CheckChannel.Origin(
                      open.queue().topic(),
                      held.producerGroup(),
                      held.sender(),
                      held.firstCheckAtMs()));
      case HTTP_CHECK, SQL_CHECK, OPERATOR, POLICY -> false;
    };
  }
}
