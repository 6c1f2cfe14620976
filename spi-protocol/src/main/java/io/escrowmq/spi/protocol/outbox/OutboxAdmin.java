package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;
import java.util.List;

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
}
