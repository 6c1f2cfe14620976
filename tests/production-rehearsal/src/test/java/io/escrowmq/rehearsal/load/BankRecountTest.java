package io.escrowmq.rehearsal.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.bank.StandingOrder;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BankRecountTest {
  private static final BankRecount.TransferRow A = new BankRecount.TransferRow("a", 5);
  private static final BankRecount.TransferRow B = new BankRecount.TransferRow("b", 5);

  @Test
  void aLossAndADuplicateDoNotCancelOut() {
    assertThat(BankRecount.transfers(List.of(A, B), List.of(B, A)).violations()).isEmpty();
    assertThat(BankRecount.transfers(List.of(A, B), List.of(A, A)).violations())
        .containsExactly(
            "a of 5 cents has more credits than debits", "b of 5 cents was not credited");
  }

  @Test
  void aCreditNeedsADebitOfTheSameAmount() {
    assertThat(BankRecount.transfers(List.of(), List.of(A)).violations()).hasSize(1);
    assertThat(
            BankRecount.transfers(List.of(A), List.of(new BankRecount.TransferRow("a", 6)))
                .violations())
        .hasSize(2);
  }

  @Test
  void standingOrdersArriveOnceAndInTheOrderOfTheirOwner() {
    StandingOrder first = new StandingOrder("1", "a", 5);
    StandingOrder other = new StandingOrder("2", "b", 5);
    StandingOrder last = new StandingOrder("3", "a", 5);
    List<StandingOrder> debits = List.of(first, other, last);
    assertThat(BankRecount.orders("", debits, List.of(other, first, last)).violations()).isEmpty();
    assertThat(BankRecount.orders("", debits, List.of(last, first)).violations())
        .containsExactly("2 of 5 cents was not credited", "1 was overtaken by 3");
  }

  @Test
  void aMissingCentIsNoticed() {
    assertThat(BankRecount.money(100, 100).violations()).isEmpty();
    assertThat(BankRecount.money(100, 99).violations()).hasSize(1);
  }

  @Test
  void aSagaHasEachEffectOfItsExpectedOutcomeOnce() {
    assertThat(saga("STARTED DEBITED COMPLETED CREDITED")).isEmpty();
    assertThat(saga("STARTED_INVALID DEBITED REFUNDED UNDONE")).isEmpty();
    assertThat(
            List.of(
                "STARTED DEBITED CREDITED",
                "STARTED DEBITED DEBITED CREDITED COMPLETED",
                "STARTED DEBITED REFUNDED UNDONE",
                "STARTED_INVALID DEBITED UNDONE",
                "DEBITED CREDITED COMPLETED"))
        .allSatisfy(events -> assertThat(saga(events)).hasSize(1));
  }

  private static List<String> saga(String events) {
    return BankRecount.sagas(
            Arrays.stream(events.split(" "))
                .map(event -> new BankRecount.SagaRow("s", SagaEvent.valueOf(event)))
                .toList())
        .violations();
  }
}
