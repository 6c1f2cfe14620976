package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionDesk.Details;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Escrow;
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

  DecisionAuthorizer(
      TransactionStateReader reader, TransactionQueryService register, Escrow escrow) {
    this.reader = reader;
    this.register = register;
    this.escrow = escrow;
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
}
