package io.escrowmq.samples.languages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.languages.BankLedger.Entry;
import io.escrowmq.samples.languages.BankLedger.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that the recount finds errors that cancel each other in the sum of all balances. */
class BankLedgerTest {

  @Test
  void aTransferNeedsOneCreditOfItsAmount() {
    List<Entry> entries =
        List.of(
            new Entry("right", "debit", -5),
            new Entry("right", "credit", 5),
            new Entry("lost", "debit", -5),
            new Entry("twice", "debit", -5),
            new Entry("twice", "credit", 5),
            new Entry("twice", "credit", 5),
            new Entry("changed", "debit", -5),
            new Entry("changed", "credit", 4),
            new Entry("invented", "credit", 1));

    assertThat(new BankLedger(0, entries, List.of()).mismatches(Map.of()))
        .containsExactly("changed", "invented", "lost", "twice");
  }

  @Test
  void aSagaNeedsItsEntriesAndOneMatchingOutcome() {
    List<Entry> entries = List.of(new Entry("s", "do", -5), new Entry("s", "undo", 5));
    Outcome undone = new Outcome("s", false);
    BankLedger ledger = new BankLedger(0, entries, List.of(undone));

    assertThat(ledger.mismatches(Map.of("s", false, "lost", true))).containsExactly("lost");
    assertThat(ledger.mismatches(Map.of("s", true))).containsExactly("s");
    assertThat(new BankLedger(0, entries, List.of(undone, undone)).mismatches(Map.of("s", false)))
        .containsExactly("s");
  }
}
