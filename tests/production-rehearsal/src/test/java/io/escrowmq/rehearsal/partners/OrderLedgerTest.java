package io.escrowmq.rehearsal.partners;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class OrderLedgerTest {
  private final OrderLedger ledger = new OrderLedger();
  private final List<Effect> rows = new ArrayList<>();

  @BeforeEach
  void completeOneCycleInEachBank() {
    for (Partner bank : Partner.values()) {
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
    assertThat(rows).extracting(Effect::kind).contains(Effect.Kind.values());
    assertThat(rows.stream().mapToLong(Effect::cents).sum()).isZero();
  }

  @Test
  void everyLostOrRepeatedRowIsFound() {
    for (Effect row : rows) {
      List<Effect> changed = new ArrayList<>(rows);
      changed.add(row);
      assertThat(ledger.violations(changed)).containsExactly(row + " is repeated");
      changed.removeIf(row::equals);
      assertThat(ledger.missing(changed)).containsExactly(row);
    }
  }

  @Test
  void anOrderWithoutAResponseHasAllEffectsOrNone() {
    List<Effect> payment = ledger.next(Partner.NODE).effects();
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
    Effect undo = rows.get(indexOf("python-bank-000004", Effect.Kind.DO)).undo();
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
    Collections.swap(rows, indexOf(first, Effect.Kind.CREDIT), indexOf(second, Effect.Kind.CREDIT));
  }

  private int indexOf(String id, Effect.Kind kind) {
    return rows.stream().map(row -> row.orderId() + row.kind()).toList().indexOf(id + kind);
  }
}
