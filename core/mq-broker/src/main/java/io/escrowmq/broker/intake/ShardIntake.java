package io.escrowmq.broker.intake;

import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One shard's share of an intake table in the store's database. Until the catalog is active, each
 * shard moves a part of the rows, as servers of earlier releases do. From then on shard 0 moves all
 * rows, because a key's rows keep their order only if one mover routes them. Used by one thread.
 */
public final class ShardIntake implements StoreIntake {

  private final Supplier<Optional<StoreIntake>> whole;
  private final BooleanSupplier catalogActive;
  private final TimeSource time;
  private Optional<StoreIntake> current;
  private boolean switched;

  /**
   * Creates the share of one shard.
   *
   * @param part the shard's part; empty for a shard that was added to the configured ones
   * @param whole opens the whole table on shard 0, and returns empty on other shards
   */
  public ShardIntake(
      Optional<StoreIntake> part,
      Supplier<Optional<StoreIntake>> whole,
      BooleanSupplier catalogActive,
      TimeSource time) {
    this.current = part;
    this.whole = whole;
    this.catalogActive = catalogActive;
    this.time = time;
  }

  @Override
  public long check() {
    return current.map(StoreIntake::check).orElse(0L);
  }

  @Override
  public List<IntakeRow> read(int maxRows, long maxBytes) {
    if (!switched && catalogActive.getAsBoolean()) {
      close();
      current = whole.get();
      switched = true;
    }
    return current.map(it -> it.read(maxRows, maxBytes)).orElse(List.of());
  }

  @Override
  public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows rows) {
    return current.orElseThrow().move(batch, rows);
  }

  @Override
  public List<IntakeRow> readExcept(Set<String> topics, int maxRows, long maxBytes) {
    return current.orElseThrow().readExcept(topics, maxRows, maxBytes);
  }

  @Override
  public void reject(IntakeRow row, String reason) {
    current.orElseThrow().reject(row, reason);
  }

  @Override
  public void await(Duration timeout, boolean idle) {
    if (current.isPresent()) {
      current.get().await(timeout, idle);
    } else {
      boolean _ = time.sleep(timeout);
    }
  }

  @Override
  public IntakeFigures figures() {
    return current.map(StoreIntake::figures).orElse(IntakeFigures.NONE);
  }

  @Override
  public void close() {
    current.ifPresent(StoreIntake::close);
  }
}
