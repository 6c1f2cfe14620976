package io.escrowmq.tx;

import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Identifies the undecided transactions whose decisions a rewind of the store may have lost. An
 * operator's re-arming makes such a transaction an ordinary one. Thread-safe.
 */
public final class RestoredTransactions {

  private static final int PAGE_SIZE = 1_000;

  private final Escrow escrow;
  private final AtomicLong parkings = new AtomicLong();
  private volatile long rewoundAtMs;

  RestoredTransactions(Escrow escrow) {
    this.escrow = escrow;
  }

  /** Treats the transactions that were begun up to the given time as restored. Does not block. */
  public void setRewoundAtMs(long atMs) {
    rewoundAtMs = atMs;
  }

  /** Whether the rewind may have lost an operator's decision, which a check-back could reverse. */
  boolean contains(HoldAttributes attributes) {
    return rewoundAtMs != 0 && attributes.agesFromMs() <= rewoundAtMs;
  }

  void onParked(HoldAttributes attributes) {
    if (contains(attributes)) {
      parkings.incrementAndGet();
    }
  }

  /** Returns a number that changes when a restored transaction is parked. Does not block. */
  public long revision() {
    return parkings.get();
  }

  /** Returns the restored transactions that are parked. Blocks. */
  public List<TxHandle> parked() {
    List<TxHandle> handles = new ArrayList<>();
    List<HoldEntry> page = escrow.scan(HoldKind.PARKED, Optional.empty(), PAGE_SIZE);
    while (!page.isEmpty()) {
      page.stream()
          .filter(it -> HoldAttributes.decode(it.attributes()).filter(this::contains).isPresent())
          .forEach(it -> TxHandle.of(it.id()).ifPresent(handles::add));
      HoldId last = page.getLast().id();
      page = escrow.scan(HoldKind.PARKED, Optional.of(last), PAGE_SIZE);
    }
    return handles;
  }
}
