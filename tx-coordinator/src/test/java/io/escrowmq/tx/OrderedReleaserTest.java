package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Ordered commits on a store that answers late, copies bodies, or refuses a release. */
final class OrderedReleaserTest {

  private final StoreInterceptor store = new StoreInterceptor();
  private final Scene scene = store.newScene(RestartableStore.CHOSEN);
  @AutoClose private final JointScene joint = new JointScene(scene);

  @Test
  void aLateAdditionTakesItsPlaceAndALateDecisionFreesIt() {
    store.missDeadline(() -> joint.ordered("first", "ann"));
    store.commitOverdue();
    TxHandle first = joint.handleOf("first");
    joint.commit(joint.ordered("second", "ann"), 0);
    assertThat(joint.released()).isEmpty();

    store.missDeadline(() -> joint.commit(first, 0));
    assertThatThrownBy(() -> joint.rollback(first)).hasMessageContaining("an earlier write");
    store.commitOverdue();
    assertThat(joint.released()).containsExactly("first/0", "second/0");
  }

  @Test
  void aLateDecisionWithoutAReceiptFreesItsKeys() {
    TxHandle first = joint.ordered("first", "ann");
    joint.commit(joint.ordered("second", "ann"), 0);
    store.losesLateReceipts = true;
    store.missDeadline(() -> joint.commit(first, 0));
    store.commitOverdue();
    assertThat(joint.released()).containsExactly("first/0", "second/0");
  }

  @Test
  void aStartReadsWaitingCommitsByPagesThatSplitTransactions() {
    TxHandle first = joint.ordered("first", "ann");
    // Each transaction has three rows, so that a page of 1,000 ends within a transaction.
    IntStream.range(100, 800)
        .forEach(i -> joint.commit(joint.ordered("t" + i, "ann", "bob"), 0, 1));
    store.tableReads.set(0);

    scene.restart();

    assertThat(store.tableReads).hasValueBetween(3, 20);
    assertThat(scene.figure("transactions-blocked")).isEqualTo(700);
    joint.rollback(first);
    assertThat(joint.released()).hasSize(1_400).isSorted();
    assertThat(scene.figure("transactions-blocked")).isZero();
  }

  @Test
  void aBatchIsBoundedByTheBytesOfItsMessages() {
    TxHandle first = joint.ordered("first", "ann");
    IntStream.range(0, 9).forEach(i -> joint.commit(joint.ordered("t" + i, "ann"), 0));
    List<Long> releases = new CopyOnWriteArrayList<>();
    store.heldBytes = 1 << 20;
    store.rewrite =
        batch -> {
          releases.add(
              batch.mutations().stream().filter(Mutation.Release.class::isInstance).count());
          return batch;
        };
    joint.rollback(first);
    assertThat(joint.released()).hasSize(9).isSorted();
    assertThat(releases).containsExactly(0L, 4L, 4L, 1L);
  }

  @Test
  void aRefusedTransactionDelaysOnlyItsKeys() {
    TxHandle first = joint.ordered("first", "ann", "bob");
    TxHandle refused = joint.ordered("refused", "ann");
    joint.commit(refused, 0);
    joint.commit(joint.ordered("next", "ann"), 0);
    joint.commit(joint.ordered("other", "bob"), 0);
    store.rewrite =
        batch -> {
          if (batch.mutations().contains(MultiMessageBatches.deleteMember(refused, 0))) {
            throw new StorageException.Overloaded("a trigger has failed", Duration.ZERO, true);
          }
          return batch;
        };
    joint.rollback(first);
    assertThat(joint.released()).containsExactly("other/0");

    store.rewrite = UnaryOperator.identity();
    scene.time.advance(Duration.ofSeconds(5));
    assertThat(joint.released()).containsExactly("other/0", "refused/0", "next/0");
  }
}
