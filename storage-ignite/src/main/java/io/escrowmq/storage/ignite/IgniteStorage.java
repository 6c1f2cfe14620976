package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** An open store in Ignite. Thread-safe. */
final class IgniteStorage extends AssembledStorage {

  private final IgniteEngine engine;
  private final Runnable afterClose;

  IgniteStorage(IgniteEngine engine, TimeSource time, Runnable afterClose) {
    super(engine.parts(), time);
    this.engine = engine;
    this.afterClose = afterClose;
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS, Capability.RETENTION_GUARD);
  }

  @Override
  public Set<Mishap> survives(Durability durability) {
    return engine.survives(durability);
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return engine.write(batch);
  }

  @Override
  public void close() {
    engine.close();
    afterClose.run();
  }
}
