package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The expected contents of a store after a kill, derived from acknowledgements and from earlier
 * recoveries. It is compared with the store after each kill.
 *
 * <p>If acknowledged batches may be lost, the losses are counted, and the store must hold a prefix
 * of each thread's batches: no batch is present without the earlier batches of the same thread.
 */
final class CrashLedger {

  private static final int PAGE = 500;

  private final Map<String, MessageLocation> visible = new HashMap<>();
  private final Map<HoldId, Bytes> held = new HashMap<>();
  private final Map<HoldId, HoldStatus.State> decided = new HashMap<>();
  private final Set<Bytes> rows = new HashSet<>();
  private final AllowedLoss allowedLoss;
  private final Set<String> unsyncedMarkers = new HashSet<>();
  private int lost;

  /** Creates a ledger that allows no loss. */
  CrashLedger() {
    this(AllowedLoss.NONE);
  }

  CrashLedger(AllowedLoss allowedLoss) {
    this.allowedLoss = allowedLoss;
  }

  /** The acknowledged batches that a crash may lose. */
  enum AllowedLoss {
    NONE,
    /** Those that ask for {@link Durability#WRITTEN} in a durable store. */
    WRITTEN_BATCHES,
    ALL;

    boolean covers(WriteBatch batch) {
      return this == ALL
          || (this == WRITTEN_BATCHES
              && batch.durability().equals(Optional.of(Durability.WRITTEN)));
    }
  }

  record MessageLocation(QueueId queue, long offset, long position) {}

  /**
   * Returns the ids of the undecided holds, which the next round's child may release or discard.
   */
  List<HoldId> heldIds() {
    return held.keySet().stream().sorted().toList();
  }

  int visibleMessages() {
    return visible.size();
  }

  /** Returns the number of acknowledged batches that were missing. */
  int lostBatches() {
    return lost;
  }

  /** Checks the store after a round, and records which unacknowledged batches were stored. */
  void check(Storage storage, CrashReport report, int threads, IntFunction<CrashPlan> plans) {
    Map<String, MessageLocation> found = readEverything(storage);
    for (int thread = 0; thread < threads; thread++) {
      CrashPlan plan = plans.apply(thread);
      int firstLost = Integer.MAX_VALUE;
      for (int index = 0; index < report.attempts(thread); index++) {
        WriteBatch batch = plan.next();
        recordUnsynced(batch);
        Optional<List<Outcome>> receipt = report.receipt(thread, index);
        String what = "batch " + index + " of thread " + thread;
        BatchResult batchResult = classify(what, storage, found, batch, receipt);
        if (batchResult == BatchResult.LOST) {
          firstLost = Math.min(firstLost, index);
          lost++;
        } else if (batchResult == BatchResult.KEPT && index > firstLost) {
          throw new AssertionError(
              ("%s is present, but the earlier batch %s is lost: the log has a gap instead"
                      + " of a truncated tail")
                  .formatted(what, firstLost));
        }
      }
    }
    checkVisible(found);
    for (CrashReport.ObservedMessage observedMessage : report.observedMessages()) {
      if (mayBeLost(observedMessage.marker()) && !found.containsKey(observedMessage.marker())) {
        continue;
      }
      MessageLocation messageLocation = locationOf(found, observedMessage.marker());
      assertThat(messageLocation.queue()).isEqualTo(observedMessage.queue());
      assertThat(messageLocation.offset()).isEqualTo(observedMessage.offset());
    }
    checkHolds(storage);
    for (Bytes row : rows) {
      assertThat(storage.tables().get(CrashPlan.TABLE, row)).as("row %s", row.asUtf8()).isPresent();
    }
  }

  private void recordUnsynced(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      if (allowedLoss.covers(batch) && mutation instanceof Mutation.Append append) {
        unsyncedMarkers.add(CrashPlan.markerOf(append.message()));
      }
    }
  }

  private boolean mayBeLost(String marker) {
    return allowedLoss == AllowedLoss.ALL || unsyncedMarkers.contains(marker);
  }

  private void checkVisible(Map<String, MessageLocation> found) {
    assertThat(found.keySet().stream().filter(marker -> !visible.containsKey(marker)).limit(10))
        .as("messages that are visible, but were never written or never released")
        .isEmpty();
    assertThat(
            visible.entrySet().stream()
                .filter(fact -> !fact.getValue().equals(found.get(fact.getKey())))
                .limit(10))
        .as("messages that were acknowledged or read earlier, and are now lost or moved")
        .isEmpty();
  }

  /** Reads all messages of all queues, and verifies that there are no gaps and no duplicates. */
  private static Map<String, MessageLocation> readEverything(Storage storage) {
    Map<String, MessageLocation> found = new HashMap<>();
    for (QueueId queue : CrashPlan.QUEUES) {
      for (Message message : StorageContract.readAll(storage, queue)) {
        MessageLocation messageLocation =
            new MessageLocation(queue, message.queueOffset(), message.position());
        MessageLocation other = found.put(CrashPlan.markerOf(message), messageLocation);
        assertThat(other).as("second copy of %s at %s", message, messageLocation).isNull();
      }
    }
    return found;
  }

  /** The state of a batch after recovery. */
  private enum BatchResult {
    KEPT,
    /** The batch is missing, and was never acknowledged. */
    ABSENT,
    /** The batch is missing although it was acknowledged. */
    LOST,
    /** The batch has no effect that shows whether it was applied. */
    UNKNOWN
  }

  private BatchResult classify(
      String what,
      Storage storage,
      Map<String, MessageLocation> found,
      WriteBatch written,
      Optional<List<Outcome>> receipt) {
    List<Mutation> batch = written.mutations();
    Set<Boolean> evidence = new HashSet<>();
    for (Mutation mutation : batch) {
      evidenceOf(mutation, storage, found).ifPresent(evidence::add);
    }
    assertThat(evidence)
        .as("%s must be applied completely or not at all: %s", what, batch)
        .hasSizeLessThan(2);
    if (receipt.isPresent() && !allowedLoss.covers(written)) {
      assertThat(evidence).as("%s was acknowledged: %s", what, batch).doesNotContain(false);
    }
    if (evidence.contains(false)) {
      return receipt.isPresent() ? BatchResult.LOST : BatchResult.ABSENT;
    }
    for (int i = 0; i < batch.size(); i++) {
      Outcome outcome = receipt.isPresent() ? receipt.get().get(i) : null;
      learn(batch.get(i), outcome, storage, found);
    }
    return evidence.isEmpty() ? BatchResult.UNKNOWN : BatchResult.KEPT;
  }

  /**
   * Returns whether the effect of the mutation is present, or empty if the mutation has no effect
   * that identifies it.
   */
  private Optional<Boolean> evidenceOf(
      Mutation mutation, Storage storage, Map<String, MessageLocation> found) {
    return switch (mutation) {
      case Mutation.Append append ->
          Optional.of(found.containsKey(CrashPlan.markerOf(append.message())));
      case Mutation.Hold hold -> Optional.of(state(storage, hold.id()) != HoldStatus.State.UNKNOWN);
      case Mutation.Release release when held.containsKey(release.id()) ->
          Optional.of(state(storage, release.id()) == HoldStatus.State.RELEASED);
      case Mutation.Discard discard when held.containsKey(discard.id()) ->
          Optional.of(state(storage, discard.id()) == HoldStatus.State.DISCARDED);
      case Mutation.Put put ->
          Optional.of(storage.tables().get(put.table(), put.key()).isPresent());
      default -> Optional.empty();
    };
  }

  private void learn(
      Mutation mutation,
      @Nullable Outcome outcome,
      Storage storage,
      Map<String, MessageLocation> found) {
    switch (mutation) {
      case Mutation.Append append ->
          learnVisible(CrashPlan.markerOf(append.message()), outcome, found);
      case Mutation.Hold hold -> held.put(hold.id(), hold.attributes());
      case Mutation.Release release ->
          learnDecision(release.id(), HoldStatus.State.RELEASED, outcome, found);
      case Mutation.Discard discard ->
          learnDecision(discard.id(), HoldStatus.State.DISCARDED, outcome, found);
      case Mutation.Reschedule change -> learnReschedule(change, outcome, storage);
      case Mutation.Put put -> rows.add(put.key());
      default -> {
        // Preconditions do not change the store.
      }
    }
  }

  private void learnVisible(
      String marker, @Nullable Outcome outcome, Map<String, MessageLocation> found) {
    MessageLocation messageLocation = locationOf(found, marker);
    if (outcome != null) {
      assertThat(outcome)
          .as("acknowledged offset and position of %s", marker)
          .isEqualTo(Outcome.appended(messageLocation.offset(), messageLocation.position()));
    }
    visible.put(marker, messageLocation);
  }

  private void learnDecision(
      HoldId id,
      HoldStatus.State state,
      @Nullable Outcome outcome,
      Map<String, MessageLocation> found) {
    if (held.remove(id) != null) {
      decided.put(id, state);
      if (state == HoldStatus.State.RELEASED) {
        learnVisible("h" + id, outcome, found);
      }
    } else if (outcome != null && allowedLoss != AllowedLoss.ALL) {
      assertThat(outcome)
          .as("outcome of a late decision about %s", id)
          .isEqualTo(expectedLateOutcome(id));
    }
  }

  private Outcome expectedLateOutcome(HoldId id) {
    if (decided.get(id) == HoldStatus.State.DISCARDED) {
      return Outcome.of(Outcome.Result.ALREADY_DISCARDED);
    }
    MessageLocation messageLocation = locationOf(visible, "h" + id);
    return new Outcome(
        Outcome.Result.ALREADY_RELEASED, messageLocation.offset(), messageLocation.position());
  }

  /**
   * Records the hold's attributes after a reschedule. An unacknowledged reschedule may or may not
   * have been applied, so its result is read from the store.
   */
  private void learnReschedule(
      Mutation.Reschedule change, @Nullable Outcome outcome, Storage storage) {
    boolean happened =
        (outcome != null && allowedLoss == AllowedLoss.NONE)
            || storage
                .escrow()
                .get(change.id())
                .filter(found -> found.entry().attributes().equals(change.attributes()))
                .isPresent();
    if (happened && held.containsKey(change.id())) {
      held.put(change.id(), change.attributes());
    }
  }

  private static MessageLocation locationOf(
      Map<String, MessageLocation> messageLocations, String marker) {
    MessageLocation messageLocation = messageLocations.get(marker);
    if (messageLocation == null) {
      throw new AssertionError("message " + marker + " was visible or acknowledged, but is lost");
    }
    return messageLocation;
  }

  private void checkHolds(Storage storage) {
    held.forEach((id, attributes) -> {
      HeldMessage hold =
          storage
              .escrow()
              .get(id)
              .orElseThrow(() ->
                  new AssertionError("hold " + id + " is lost: " + storage.escrow().status(id)));
      assertThat(hold.entry().attributes()).as("attributes of %s", id).isEqualTo(attributes);
      assertThat(SampleMessages.unstamped(hold.message()).equals(CrashPlan.messageOf(id)))
          .as("message of hold %s", id)
          .isTrue();
    });
    decided.forEach(
        (id, state) -> assertThat(state(storage, id)).as("decision about %s", id).isEqualTo(state));
    Set<HoldId> scanned = new HashSet<>();
    for (HoldKind kind : HoldKind.values()) {
      scanned.addAll(
          StorageContract.ids(
              StorageContract.inPages(
                  PAGE, after -> storage.escrow().scan(kind, after.map(HoldEntry::id), PAGE))));
    }
    assertThat(scanned).as("holds in the store").isEqualTo(held.keySet());
    assertThat(storage.escrow().counts().values().stream().mapToLong(n -> n).sum())
        .isEqualTo(held.size());
  }

  private static HoldStatus.State state(Storage storage, HoldId id) {
    return storage.escrow().status(id).state();
  }

  /**
   * Verifies that the store accepts writes: appends a message at the end of its queue, and returns
   * the offset.
   */
  static long verifyWritable(Storage storage, String topic) {
    QueueId queue = new QueueId(topic, 0);
    Mutation append = StorageContract.appendOf(queue, "goes on");
    long end = storage.log().bounds(queue).max();
    WriteReceipt receipt = StorageContract.await(storage.write(WriteBatch.of(append)));
    assertThat(receipt.outcome(0).queueOffset()).isEqualTo(end);
    return end;
  }
}
