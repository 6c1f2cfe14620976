package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Ownership.Lease;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.RecordBatchPacker;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.contract.RandomBatches.PlannedBatch;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * Applies random batches to the engine and to {@link InMemoryStorage}. All outcomes and all read
 * results must be equal, also after restarts. A failure reports the seed and the step. {@code
 * -Descrowmq.seed=} replays a run, and {@code -Descrowmq.model.steps=} sets its length.
 */
public abstract class ModelContract extends StorageContract {

  private static final int STEPS = Integer.getInteger("escrowmq.model.steps", 1_500);
  private static final int FULL_COMPARISON_EVERY = 40;
  private static final Duration BEYOND_DECISION_RETENTION =
      StorageSettings.DEFAULT_DECISION_RETENTION.plusDays(2);

  private final ModelComparison comparison = new ModelComparison();

  @Test
  void theEngineAnswersLikeTheModel() {
    long seed = Seeds.seed("ModelContract");
    fixture().settings(ModelContract::keepingEverything).open();
    Random random = new Random(seed);
    RandomBatches batches = new RandomBatches(random);
    try (InMemoryStorage model = model(ModelContract::keepingEverything)) {
      for (int step = 0; step < STEPS; step++) {
        PlannedBatch batch = batches.next();
        try {
          step(model, batch, random, step);
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError(
              "seed " + seed + ", step " + step + ", " + batch + ": " + e.getMessage(), e);
        }
      }
      comparison.compareAll(model, storage());
    }
  }

  private void step(Storage model, PlannedBatch batch, Random random, int step) {
    time().advanceMs(random.nextInt(4));
    compareOutcome(model, batch);
    compareAffected(batch, model);
    switch (random.nextInt(150)) {
      case 0 -> restart(model);
      case 1 -> storage().maintenance().checkpoint();
      case 2 -> expireDecisions(model);
      case 3 -> takeOver(model);
      case 4 -> storage().maintenance().retain();
      default -> {
        // Most steps only write.
      }
    }
    if (step % FULL_COMPARISON_EVERY == 0) {
      comparison.compareAll(model, storage());
    }
  }

  private void compareOutcome(Storage model, PlannedBatch batch) {
    Optional<WriteReceipt> expected = unlessFenced(model.write(batch.resolve(model)));
    Optional<WriteReceipt> actual =
        unlessFenced(RecordBatchPacker.write(storage(), batch.resolve(storage())));
    assertThat(actual.isPresent()).as("not fenced").isEqualTo(expected.isPresent());
    expected.ifPresent(receipt -> comparison.compare(receipt, actual.orElseThrow()));
  }

  private static Optional<WriteReceipt> unlessFenced(CompletionStage<WriteReceipt> stage) {
    try {
      return Optional.of(await(stage));
    } catch (StorageException.Fenced fenced) {
      return Optional.empty();
    }
  }

  /** Immediately compares the queues, holds and tables that the batch affected. */
  private void compareAffected(PlannedBatch batch, Storage model) {
    for (Mutation mutation : batch.mutations()) {
      switch (mutation) {
        case Mutation.Append append -> sameBounds(append.queue(), model);
        case Mutation.Trim trim -> sameBounds(trim.queue(), model);
        case Mutation.Hold hold -> sameHold(hold.id(), model);
        case Mutation.Release release -> sameHold(release.id(), model);
        case Mutation.Discard discard -> sameHold(discard.id(), model);
        case Mutation.Reschedule reschedule -> sameHold(reschedule.id(), model);
        case Mutation.Put put -> comparison.compareRows(put.table(), model, storage());
        case Mutation.Delete delete -> comparison.compareRows(delete.table(), model, storage());
        case Mutation.Restore.Begin begin -> sameBounds(begin.queue(), model);
        case Mutation.Restore.Visible visible -> sameBounds(visible.queue(), model);
        case Mutation.Restore.Held held -> sameHold(held.entry().id(), model);
        case Mutation.Restore.Decided decided -> sameHold(decided.id(), model);
        case Mutation.Require ignored -> {}
        case Mutation.RequireHeld ignored -> {}
        case Mutation.Fence ignored -> {}
      }
    }
  }

  private void sameBounds(QueueId queue, Storage model) {
    ModelComparison.same("bounds of " + queue, model, storage(), s -> s.log().bounds(queue));
  }

  private void sameHold(HoldId id, Storage model) {
    comparison.compareId(id, model, storage());
    assertThat(storage().escrow().counts()).isEqualTo(model.escrow().counts());
  }

  private void restart(Storage model) {
    if (engine().persistent()) {
      fixture().reopen();
      comparison.compareAll(model, storage());
    }
  }

  private void expireDecisions(Storage model) {
    time().advance(BEYOND_DECISION_RETENTION);
    storage().maintenance().retain();
    model.maintenance().retain();
  }

  private void takeOver(Storage model) {
    time().advance(Duration.ofSeconds(1));
    Duration timeToLive = Duration.ofSeconds(1);
    Optional<Lease> expected = model.ownership().acquire(RandomBatches.SCOPE, "o", timeToLive);
    Optional<Lease> actual = storage().ownership().acquire(RandomBatches.SCOPE, "o", timeToLive);
    assertThat(actual.map(Lease::expiresAtMs)).isEqualTo(expected.map(Lease::expiresAtMs));
  }

  private static StorageSettings keepingEverything(StorageSettings settings) {
    RetentionPolicy forEver = new RetentionPolicy(Duration.ofDays(36_500), Long.MAX_VALUE);
    return settings.withDurability(Durability.DURABLE).withRetention(forEver);
  }
}
