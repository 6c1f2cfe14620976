package io.escrowmq.benchmarks.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import io.escrowmq.benchmarks.streams.shared.Results;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResultVerifierTest {
  private static final PaymentGenerator ONE_CARD = new PaymentGenerator(1, 0, false);

  @Test
  void aCountIncludesTheEventsBeforeIt() throws InterruptedException {
    ResultVerifier resultVerifier = new ResultVerifier(ONE_CARD, Job.Shape.COUNT, 5).expectFirst(2);
    List<Integer> read = new ArrayList<>();
    IntStream.range(2, 5).forEach(number -> resultVerifier.expect(number, _ -> read.add(number)));

    resultVerifier.count("card-0", Results.NO_WINDOW, 4);

    assertThat(read).containsExactly(2, 3);
    assertThat(resultVerifier.await(Duration.ZERO)).isEqualTo(1);
  }

  @Test
  void aCountThatIsTooHighFails() {
    ResultVerifier resultVerifier = new ResultVerifier(ONE_CARD, Job.Shape.COUNT, 2).expectFirst(2);

    resultVerifier.count("card-0", Results.NO_WINDOW, 3);

    assertThatThrownBy(() -> resultVerifier.await(Duration.ZERO))
        .hasMessage(
            "wrong result: card-0 has the count 3, but its previous count is 0 and it has 2"
                + " events");
  }

  @Test
  void aCountInAnotherWindowFails() {
    ResultVerifier resultVerifier =
        new ResultVerifier(ONE_CARD, Job.Shape.WINDOWED, 200_000).expectFirst(2);

    resultVerifier.count("card-0", Job.WINDOW.toMillis(), 2);

    assertThatThrownBy(() -> resultVerifier.await(Duration.ZERO))
        .hasMessageContaining("and it has 0 events");
  }

  @Test
  void aFeeThatComesAgainAfterTheLastOneFails() throws InterruptedException {
    ResultVerifier resultVerifier =
        new ResultVerifier(ONE_CARD, Job.Shape.STATELESS, 50).expectFirst(50);
    fees(50).forEach(fee -> resultVerifier.fee(fee.json()));
    assertThat(resultVerifier.await(Duration.ZERO)).isZero();

    resultVerifier.fee(fees(50).getLast().json());

    assertThatThrownBy(() -> resultVerifier.await(Duration.ZERO))
        .hasMessageContaining("received twice");
  }

  @Test
  void aFeeWithAnotherAmountFails() {
    ResultVerifier resultVerifier =
        new ResultVerifier(ONE_CARD, Job.Shape.STATELESS, 50).expectFirst(50);
    Payment.Fee right = fees(50).getFirst();

    resultVerifier.fee(new Payment.Fee(right.id(), right.card(), right.cents() + 1).json());

    assertThatThrownBy(() -> resultVerifier.await(Duration.ZERO))
        .hasMessageContaining("matches no payment");
  }

  private static List<Payment.Fee> fees(int events) {
    return IntStream.range(0, events)
        .mapToObj(ONE_CARD::get)
        .filter(Payment::costsFee)
        .map(Payment::fee)
        .toList();
  }
}
