package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.intake.IntakeTopicAllowlist;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The order of an intake's rows while the database fails some of them. */
final class IntakeOrderTest {
  private static final int FAILING_ROWS = 1_001;

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final List<IntakeRow> rows = new ArrayList<>();
  private final CompletableFuture<Boolean> moved = new CompletableFuture<>();

  @Test
  void noRowOvertakesAFailingRowOfItsKeyHoweverManyRowsFail() {
    fixture.topic("orders", 1);
    IntStream.range(1, FAILING_ROWS).forEach(_ -> enqueue("", "fails"));
    enqueue("a", "fails");
    enqueue("a", "same key");
    enqueue("b", "other key");

    fixture.broker.addIntake("table", new FailingIntake(), IntakeTopicAllowlist.ALL);
    fixture.broker.startIntakes();
    BrokerFixture.get(moved);

    assertThat(fixture.bodies("orders", 0)).containsExactly("other key");
  }

  @Test
  void aLookupNamesAnIntakeWithRejectedRows() {
    fixture.broker.addIntake("table", new FailingIntake(), IntakeTopicAllowlist.ALL);
    fixture.time.advance(Duration.ofMinutes(1));
    fixture.broker.runIntakes();

    assertThat(BrokerAdmin.of(fixture.broker).lookup().find(LookupQuery.of("k")).notSearched())
        .singleElement()
        .asString()
        .contains("escrow_intake_rejected");
  }

  private void enqueue(String key, String body) {
    rows.add(
        new IntakeRow(
            rows.size(), "orders", key, 0, 0, Map.of(), StandardCharsets.UTF_8.encode(body), ""));
  }

  /** Fails each batch that has one of the first rows. */
  private final class FailingIntake implements StoreIntake {
    @Override
    public long check() {
      return 1;
    }

    @Override
    public List<IntakeRow> read(int maxRows, long maxBytes) {
      return rows.stream().limit(maxRows).toList();
    }

    @Override
    public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows batchRows) {
      if (batchRows.ids().getFirst() < FAILING_ROWS) {
        return CompletableFuture.failedFuture(
            new StorageException.Overloaded("a trigger failed", Duration.ZERO, true));
      }
      rows.removeIf(row -> batchRows.ids().contains(row.id()));
      return fixture.storage.write(batch).whenComplete((_, _) -> moved.complete(true));
    }

    @Override
    public void reject(IntakeRow row, String reason) {
      moved.completeExceptionally(new AssertionError(reason));
    }

    @Override
    public void await(Duration timeout, boolean idle) {}

    @Override
    public IntakeFigures figures() {
      return new IntakeFigures(rows.size(), 0, 1);
    }

    @Override
    public void close() {}
  }
}
