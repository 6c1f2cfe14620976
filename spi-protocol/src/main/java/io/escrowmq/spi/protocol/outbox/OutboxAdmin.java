package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;

/** The operators' access to the outbox relays of one broker. Thread-safe; blocks. */
@Internal
public interface OutboxAdmin {

  /** Returns the relays, sorted by source. */
  List<OutboxStatus> list();

  /** Makes a user the owner of a source. Returns false if the source was never claimed. */
  boolean assign(String source, String user);

  /**
   * Removes a source from the list until its relay reports again. The position stays, so that a
   * returning relay repeats no message. Returns false if the source is not listed.
   */
  boolean dismiss(String source);

  /** Returns the outboxes that have rejected rows, sorted by source. Served from memory. */
  List<RejectedRows> rejected();

  /**
   * Requests that a relay resends rejected rows after its next report, and audits the request.
   * Throws if the relay is silent or has not listed the rows.
   *
   * @param messageIds empty for all rejected rows, including the unlisted ones
   * @return the number of selected rows; empty if the source is not listed
   */
  Optional<Long> resend(String source, List<String> messageIds);

  /**
   * The rejected rows of one outbox, as of its last report.
   *
   * @param rows the listed rows that the caller may see, oldest first
   */
  record RejectedRows(OutboxStatus outbox, List<OutboxReport.RejectedRow> rows) {

    /** Returns the number of rejected rows that are missing from {@link #rows}. */
    public long unlisted() {
      return Math.max(0, outbox.report().rejectedRows() - rows.size());
    }
  }
}
