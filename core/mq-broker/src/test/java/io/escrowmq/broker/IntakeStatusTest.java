package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.intake.IntakeStatus;
import io.escrowmq.broker.intake.IntakeTopicAllowlist;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class IntakeStatusTest {
  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private boolean lockedOut;

  @Test
  void theAgeGrowsWhileTheTableCannotBeRead() {
    fixture.broker.addIntake("bank", new EmptyIntake(), IntakeTopicAllowlist.ALL);
    assertThat(pollAfter(0).stall()).isEmpty();

    lockedOut = true;
    assertThat(pollAfter(3_000).stall().orElseThrow().isLasting()).isFalse();
    IntakeStatus stalled = pollAfter(40_000);
    assertThat(stalled.stall().orElseThrow().durationMs()).isEqualTo(40_000);
    assertThat(stalled.stall().orElseThrow().cause()).contains("may not log in");
    assertThat(fixture.broker.statistics())
        .containsEntry("intake-oldest-row-ms", 43_000L)
        .containsEntry("intake-stalled", 1L);

    lockedOut = false;
    assertThat(pollAfter(0))
        .isEqualTo(new IntakeStatus("bank", IntakeFigures.NONE, Optional.empty()));
  }

  private IntakeStatus pollAfter(long elapsedMs) {
    fixture.time.advanceMs(elapsedMs);
    fixture.broker.runIntakes();
    return fixture.broker.intakeStatuses().getFirst();
  }

  private final class EmptyIntake implements StoreIntake {
    @Override
    public long check() {
      return 1;
    }

    @Override
    public List<IntakeRow> read(int maxRows, long maxBytes) {
      if (lockedOut) {
        throw StorageException.retriable("the role may not log in", "Unlock the role.");
      }
      return List.of();
    }

    @Override
    public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows rows) {
      throw new AssertionError(rows);
    }

    @Override
    public void reject(IntakeRow row, String reason) {
      throw new AssertionError(reason);
    }

    @Override
    public void await(Duration timeout, boolean idle) {}

    @Override
    public IntakeFigures figures() {
      return IntakeFigures.NONE;
    }

    @Override
    public void close() {}
  }
}
