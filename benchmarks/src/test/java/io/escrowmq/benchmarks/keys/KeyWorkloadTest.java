package io.escrowmq.benchmarks.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

class KeyWorkloadTest {
  private final KeyWorkload workload = new KeyWorkload(2, key -> key == 1);

  @Test
  void aDuplicateIsNeitherAnEffectNorAViolation() throws InterruptedException {
    handle(0, 0);
    handle(0, 1);
    handle(0, 0);

    assertThat(workload.effects()).isEqualTo(2);
    assertThat(workload.violation()).isEmpty();
  }

  @Test
  void aCallBehindAFailedMessageIsAViolation() {
    assertThatIllegalStateException().isThrownBy(() -> handle(1, 0));
    assertThat(workload.violation()).isEmpty();
    assertThatIllegalStateException().isThrownBy(() -> handle(1, 1));

    assertThat(workload.effects()).isZero();
    assertThat(workload.violation()).hasValue("message 1 of key 1 began before 0 had ended");
  }

  private void handle(int key, int sequence) throws InterruptedException {
    workload.handle(KeyWorkload.message(key, sequence).body().array());
  }
}
