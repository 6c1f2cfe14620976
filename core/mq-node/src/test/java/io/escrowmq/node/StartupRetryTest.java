package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import org.junit.jupiter.api.Test;

final class StartupRetryTest {

  private final StorageException timeout = StorageException.retriable("timeout", "Wait.");
  private int attempts;

  @Test
  void aTimeoutDoesNotAbortTheStart() {
    StartupRetry.run(failing(1, timeout));
    assertThat(attempts).isEqualTo(2);
  }

  @Test
  void anOutageAbortsTheStartWithItsCause() {
    assertThatThrownBy(() -> StartupRetry.run(failing(3, timeout))).isSameAs(timeout);
  }

  @Test
  void aRefusalIsNotRepeated() {
    StorageException refusal = StorageException.refused("wrong password", "Correct it.");
    assertThatThrownBy(() -> StartupRetry.run(failing(1, refusal))).isSameAs(refusal);
  }

  private Runnable failing(int times, StorageException failure) {
    return () -> {
      if (++attempts <= times) {
        throw failure;
      }
    };
  }
}
