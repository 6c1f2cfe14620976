package io.escrowmq.rehearsal.partners;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class OrderLedgerTest {
  private final OrderLedger ledger = new OrderLedger();
  private final List<LedgerEntry> rows = new ArrayList<>();

  @BeforeEach
  void completeOneCycleInEachBank() {
    for (PartnerBank bank : PartnerBank.values()) {
      for (int i = 0; i < OrderLedger.CYCLE_LENGTH; i++) {
        CustomerOrder order = ledger.next(bank);
        ledger.accept(order.id());
        rows.addAll(order.effects());
      }
    }
  }

  @Test
  void aCycleHasEveryKindOfEffectAndConservesMoney() {
    assertThat(ledger.violations(rows)).isEmpty();
    assertThat(ledger.missing(rows)).isEmpty();
    assertThat(rows).extracting(LedgerEntry::kind).contains(LedgerEntry.Kind.values());
    assertThat(rows.stream().mapToLong(LedgerEntry::cents).sum()).isZero();
  }

  @Test
  void everyLostOrRepeatedRowIsFound() {
    for (LedgerEntry row : rows) {
      List<LedgerEntry> changed = new ArrayList<>(rows);
      changed.add(row);
      assertThat(ledger.violations(changed)).containsExactly(row + " is repeated");
      changed.removeIf(row::equals);
      assertThat(ledger.missing(changed)).containsExactly(row);
    }
  }

  @Test
  void anOrderWithoutAResponseHasAllEffectsOrNone() {
    List<LedgerEntry> payment = ledger.next(PartnerBank.NODE).effects();
    assertThat(ledger.missing(rows)).isEmpty();
    rows.add(payment.getLast());
    assertThat(ledger.missing(rows)).containsExactly(payment.getFirst());
  }

  @Test
  void anAcceptedOrderMustHaveEffects() {
    assertThat(ledger.missing(List.of())).isEqualTo(rows);
  }

  @Test
  void anUndoInACompleteSagaIsFound() {
    LedgerEntry undo = rows.get(indexOf("python-bank-000004", LedgerEntry.Kind.DO)).undo();
    rows.add(undo);
    assertThat(ledger.violations(rows)).containsExactly("no order causes " + undo);
  }

  @Test
  void onlyCreditsOfTheSamePayerMustKeepTheirOrder() {
    swapCredits("node-bank-000001", "node-bank-000002");
    assertThat(ledger.violations(rows)).isEmpty();
    swapCredits("node-bank-000001", "node-bank-000003");
    assertThat(ledger.violations(rows))
        .singleElement()
        .asString()
        .endsWith("was overtaken by node-bank-000003");
  }

  private void swapCredits(String first, String second) {
    Collections.swap(
        rows, indexOf(first, LedgerEntry.Kind.CREDIT), indexOf(second, LedgerEntry.Kind.CREDIT));
  }

  private int indexOf(String id, LedgerEntry.Kind kind) {
    return rows.stream().map(row -> row.orderId() + row.kind()).toList().indexOf(id + kind);
  }
}
