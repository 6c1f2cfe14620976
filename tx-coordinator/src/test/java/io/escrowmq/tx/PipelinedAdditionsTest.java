package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that arrive while an earlier write of their transaction waits for its sync. */
final class PipelinedAdditionsTest {

  private static final Added NEW = new Added(Scene.QUEUE.queue(), false);
  private static final Added REPEATED = new Added(Scene.QUEUE.queue(), true);

  private final RuntimeException refusal = MultiMessageErrors.tooManyWaiting(1);
  private final AtomicInteger writes = new AtomicInteger();
  private volatile CompletableFuture<Boolean> sync = CompletableFuture.completedFuture(true);
  private volatile int refusedWrite;
  private final Scene scene =
      new Scene(
          CheckPolicy.DEFAULT,
          this::withDelayedSync,
          UnaryOperator.identity(),
          RestartableStore.CHOSEN);
  @AutoClose private final JointScene joint = new JointScene(scene);

  @Test
  void aFullTransactionNeedsOneWriteAfterItsFirstMessage() {
    int count = JointServices.MAX_MESSAGES;
    TxHandle earlier = joint.ordered("earlier", "account-500");

    assertThat(pipeline(count, i -> joint.addOrdered("big", i, "account-" + i, 0)))
        .containsOnly(NEW);

    assertThat(writes).as("the anchor, the first message, and the rest").hasValue(3);
    scene.restart();
    commitAll(joint.handleOf("big"));
    assertThat(joint.released()).isEmpty();
    joint.rollback(earlier);
    assertThat(joint.released())
        .isEqualTo(IntStream.range(0, count).mapToObj(i -> "big/" + i).toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 100})
  void eachMessageOfABatchHasItsOwnOutcome(int count) {
    TxHandle transaction = joint.opened("mixed");
    joint.add(transaction, 1, Scene.QUEUE, "m1");
    joint.add(transaction, 2, Scene.QUEUE, "other");

    List<Object> outcomes = pipeline(count, i -> add(transaction, i, "m" + i));

    assertThat(outcomes.subList(0, 3))
        .containsExactly(
            NEW, REPEATED, MultiMessageErrors.numberTaken(transaction.toString(), 2).getMessage());
    assertThat(outcomes.subList(3, count)).containsOnly(NEW);
    assertThat(writes).hasValue(2);
    commitAll(transaction);
    assertThat(joint.released()).hasSize(count).startsWith("m0", "m1", "other", "m3");
  }

  @Test
  void aRefusedWriteFailsOnlyTheMessagesThatAreNotHeld() {
    joint.ordered("busy", "ann");
    Scene.await(joint.addOrdered("busy", 2, "ann", 0));
    refusedWrite = 2;

    assertThat(pipeline(3, i -> joint.addOrdered("busy", i + 1, "ann", 0)))
        .containsExactly(NEW, REPEATED, refusal.getMessage());
    commitAll(joint.handleOf("busy"));
    assertThat(joint.released()).containsExactly("busy/0", "busy/1", "busy/2");
  }

  @Test
  void aTransactionThatIsNotCachedIsNotOpenedAgain() {
    joint.ordered("resumed", "ann");
    scene.restart();

    assertThat(pipeline(100, i -> joint.addOrdered("resumed", i + 1, "ann", 0))).containsOnly(NEW);
    assertThat(writes).hasValue(2);
  }

  @Test
  void aRetryThatWaitsWithItsFirstAttemptIsARepetition() {
    assertThat(pipeline(4, i -> joint.addOrdered("twice", (i + 1) / 2, "ann", 0)))
        .containsExactly(NEW, NEW, REPEATED, NEW);
    commitAll(joint.handleOf("twice"));
    assertThat(joint.released()).containsExactly("twice/0", "twice/1", "twice/2");
  }

  @Test
  void aMessageNeitherOvertakesADecisionNorJoinsTheBatchOfAnotherGroup() {
    TxHandle transaction = joint.opened("guarded");

    List<Object> outcomes =
        pipeline(
            6,
            i ->
                switch (i) {
                  case 2 ->
                      joint
                          .joint()
                          .add(JointScene.message("other", transaction, i, Scene.QUEUE, "m2", 0));
                  case 4 ->
                      joint
                          .joint()
                          .end(
                              JointScene.request(
                                  transaction, Scene.GROUP, Decision.COMMIT, Optional.empty()));
                  default -> add(transaction, i, "m" + i);
                });

    String id = transaction.toString();
    assertThat(outcomes.get(2)).isEqualTo(MultiMessageErrors.wrongGroup(id, "other").getMessage());
    assertThat(outcomes.get(5))
        .isEqualTo(MultiMessageErrors.decided(id, Decision.COMMIT).getMessage());
    assertThat(joint.released()).containsExactly("m0", "m1", "m3");
  }

  @Test
  void theMessagesMayExceedTheSizeOfOneWrite() {
    TxHandle transaction = joint.opened("heavy");
    String body = "x".repeat(WriteBatch.MAX_BYTES / 1_000);

    assertThat(pipeline(1_024, i -> add(transaction, i, body))).containsOnly(NEW);
    assertThat(writes).hasValueBetween(17, 40);
  }

  private CompletionStage<Added> add(TxHandle transaction, int sequence, String body) {
    return joint
        .joint()
        .add(JointScene.message(Scene.GROUP, transaction, sequence, Scene.QUEUE, body, 0));
  }

  private void commitAll(TxHandle transaction) {
    assertThat(joint.end(transaction, Decision.COMMIT, Optional.empty()))
        .isInstanceOf(JointServices.Ended.Decided.class);
  }

  /** Submits all requests before the first write completes, and returns their responses. */
  private List<Object> pipeline(int count, IntFunction<CompletionStage<?>> request) {
    writes.set(0);
    sync = new CompletableFuture<>();
    List<CompletionStage<?>> responses = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      responses.add(request.apply(i));
    }
    sync.complete(true);
    return responses.stream().map(JointScene::answer).toList();
  }

  private Storage withDelayedSync(Storage store) {
    return new ForwardingStorage(store) {
      @Override
      public CompletionStage<WriteReceipt> write(WriteBatch batch) {
        return writes.incrementAndGet() == refusedWrite
            ? CompletableFuture.failedFuture(refusal)
            : super.write(batch).thenCombine(sync, (receipt, _) -> receipt);
      }
    };
  }
}
