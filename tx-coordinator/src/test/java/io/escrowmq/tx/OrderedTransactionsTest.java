package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.JointServices.KeyPage;
import io.escrowmq.spi.protocol.JointServices.KeyQuery;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.StoreCopy;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The order of releases, the writes of a transaction, and the listing of undecided keys. */
final class OrderedTransactionsTest {

  private final Scene scene = new Scene();
  private final JointScene joint = new JointScene(scene);

  @AfterEach
  void close() {
    joint.close();
  }

  @Test
  void aCommitIsFinalAtOnceButWaitsForEarlierMessagesOfItsKeys() {
    TxHandle first = joint.ordered("first", "ann");
    TxHandle second = joint.ordered("second", "ann", "bob");
    TxHandle third = joint.ordered("third", "bob");
    joint.commit(third, 0);
    long sinceMs = scene.time.nowMs();
    scene.time.advance(Duration.ofSeconds(1));
    List<Placed> waiting = List.of(new Placed(0, -1, 0), new Placed(1, -1, 0));
    assertThat(((Ended.Decided) joint.commit(second, 0, 1)).messages()).isEqualTo(waiting);
    assertThat(((Ended.Decided) joint.commit(second, 0, 1)).messages()).isEqualTo(waiting);
    assertThat(joint.rollback(second)).isInstanceOf(Ended.Conflict.class);
    joint.commit(joint.ordered("other", "eve"), 0);

    assertThat(joint.released()).containsExactly("other/0");
    OrderingWaits.Blocker blocker = new OrderingWaits.Blocker(first.toString(), 2, sinceMs);
    assertThat(joint.joint().orderingWaits().blockers()).containsExactly(blocker);
    assertThat(joint.joint().orderingWaits().blockerOf(third.toString())).contains(blocker);
    assertThat(scene.figure("transactions-blocked")).isEqualTo(2);
    assertThat(scene.figure("transactions-oldest-blocked-ms")).isEqualTo(1_000);

    joint.commit(first, 0);
    assertThat(joint.released())
        .containsExactly("other/0", "first/0", "second/0", "second/1", "third/0");
    assertThat(scene.figure("transactions-oldest-blocked-ms")).isZero();
    assertNothingIsLeft();
  }

  @Test
  void crossedKeysDoNotDeadlockAndTheLastMessageDeterminesThePlace() {
    TxHandle early = joint.ordered("early", "ann");
    TxHandle late = joint.ordered("late", "bob", "ann");
    Scene.await(joint.addOrdered("early", 1, "bob", 0));
    joint.ordered("late", "bob"); // a repetition keeps the place
    joint.commit(early, 0, 1);
    assertThat(joint.released()).isEmpty();
    joint.commit(late, 0, 1);
    assertThat(joint.released()).containsExactly("late/0", "late/1", "early/0", "early/1");
  }

  @Test
  void aParkedTransactionBlocksUntilAnOperatorDecidesEvenAfterTheCommitIsForgotten() {
    TxHandle parked = joint.ordered("parked", "ann");
    TxHandle waiting = joint.ordered("waiting", "ann", "ann");
    joint.commit(waiting, 1);
    scene.pass(Duration.ofDays(30));
    scene.storage().maintenance().retain();
    scene.restart();
    assertThat(scene.hold(parked).kind()).isEqualTo(HoldKind.PARKED);
    assertThat(
            List.of(
                joint.open(Scene.GROUP, "waiting"),
                JointScene.answer(joint.addOrdered("waiting", 0, "ann", 0))))
        .containsOnly(MultiMessageErrors.decided("waiting", Decision.COMMIT).getMessage());
    assertThat(scene.storage().escrow().status(waiting.holdId())).isEqualTo(HoldStatus.UNKNOWN);
    assertThat(joint.rollback(waiting)).isInstanceOf(Ended.Conflict.class);
    assertThat(joint.released()).isEmpty();

    scene.end(parked, "", Decision.ROLLBACK, DecisionMaker.operator("eve", "no such booking"));
    assertThat(joint.released()).containsExactly("waiting/1");
    assertNothingIsLeft();
  }

  @Test
  void aDelayedMessageIsScheduledAtItsTurnAndThenBlocksNothing() {
    TxHandle first = joint.ordered("first", "ann");
    Scene.await(joint.addOrdered("due", 0, "ann", scene.time.nowMs() + 1_000));
    Scene.await(joint.addOrdered("later", 0, "ann", scene.time.nowMs() + 5_000));
    joint.commit(joint.handleOf("due"), 0);
    joint.commit(joint.handleOf("later"), 0);
    joint.commit(joint.ordered("last", "ann"), 0);
    scene.time.advance(Duration.ofSeconds(2));
    assertThat(scene.releaseDueDelays()).isEmpty();

    joint.commit(first, 0);
    assertThat(joint.released()).containsExactly("first/0", "due/0", "last/0");
    scene.time.advance(Duration.ofSeconds(3));
    scene.releaseDueDelays();
    assertThat(joint.released()).endsWith("last/0", "later/0");
  }

  @Test
  void aCopyOfTheStoreKeepsTheOrder() {
    TxHandle first = joint.ordered("first", "ann");
    joint.commit(joint.ordered("second", "ann"), 0);
    UnaryOperator<Storage> filled =
        empty -> {
          new StoreCopy(scene.storage(), empty, CopyListener.NONE).run("the original");
          return empty;
        };
    try (JointScene copy =
        new JointScene(
            new Scene(CheckPolicy.DEFAULT, filled, UnaryOperator.identity(), "memory"))) {
      copy.commit(copy.ordered("third", "ann"), 0);
      assertThat(copy.released()).isEmpty();
      copy.commit(first, 0);
      assertThat(copy.released()).containsExactly("first/0", "second/0", "third/0");
    }
  }

  @Test
  void aLongQueueAndTheLargestTransactionAreReleasedInSeveralBatches() {
    TxHandle first = joint.ordered("first", "ann");
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      int messages = i == 300 ? JointServices.MAX_MESSAGES : 1;
      joint.end(
          joint.ordered("t" + i, Collections.nCopies(messages, "ann").toArray(String[]::new)),
          Decision.COMMIT,
          Optional.empty());
      for (int sequence = 0; sequence < messages; sequence++) {
        expected.add("t" + i + "/" + sequence);
      }
    }
    scene.restart();
    joint.rollback(first);
    assertThat(joint.released()).isEqualTo(expected);
    assertNothingIsLeft();
  }

  @Test
  void theFirstMessageDoesNotWaitForTheAnchorsSyncAndTheDecisionReadsNothing() {
    TxHandle held = joint.ordered("held", "ann");
    scene.gate().shut();
    CompletionStage<?> decided =
        joint
            .joint()
            .endDeferrable(
                JointScene.request(held, Scene.GROUP, Decision.COMMIT, Optional.empty()));
    CompletionStage<?> added = joint.addOrdered("next", 0, "ann", 0);
    assertThat(scene.gate().waiting()).as("batches submitted by the calling thread").isEqualTo(3);
    scene.gate().open(new Random(1));
    Scene.await(decided);
    Scene.await(added);
    joint.commit(joint.handleOf("next"), 0);
    assertThat(joint.released()).containsExactly("held/0", "next/0");
  }

  @Test
  void aMessageThatArrivesAfterTheDecisionStoresAndBlocksNothing() {
    joint.rollback(joint.opened("late"));
    assertThatThrownBy(() -> joint.ordered("late", "ann")).hasMessageContaining("rolled back");
    joint.commit(joint.ordered("next", "ann"), 0);
    assertThatThrownBy(() -> joint.ordered("next", "ann")).hasMessageContaining("committed");
    assertThat(joint.released()).containsExactly("next/0");
    assertNothingIsLeft();
  }

  @Test
  void aBlockedKeyIsRefusedBeforeOtherKeys() {
    ReleaseOrder order = new ReleaseOrder(200);
    for (int i = 0; i < 100; i++) {
      order.update(new TxHandle(0, i), OrderingState.NONE.with(0, order.nextPosition(0)), Map.of());
    }
    assertThatThrownBy(() -> order.nextPosition(0)).hasMessageContaining("100 messages");
    for (int i = 1; i <= 100; i++) {
      order.update(new TxHandle(1, i), OrderingState.NONE.with(i, order.nextPosition(i)), Map.of());
    }
    assertThatThrownBy(() -> order.nextPosition(-1)).hasMessageContaining("200 messages");
    order.remove(new TxHandle(0, 0));
    assertThat(order.nextPosition(0)).isEqualTo(201);
  }

  @Test
  void openAndParkedKeysAreListedInPagesForAnyGroup() {
    List<String> expected = new ArrayList<>(List.of("journal." + "long".repeat(60)));
    joint.ordered(expected.getFirst(), "ann");
    scene.pass(Duration.ofDays(4));
    assertThat(scene.figure("transactions-parked")).isOne();
    joint.commit(joint.ordered("journal.waiting", "ann"), 0);
    joint.ordered("another.open", "bob");
    for (int i = 0; i < 600; i++) {
      expected.add("journal." + i);
      joint.ordered("journal." + i, "bob");
    }

    KeyPage first = page("journal.", Optional.empty());
    KeyPage last = page("journal.", first.cursor());
    List<String> keys = new ArrayList<>(first.keys());
    keys.addAll(last.keys());
    assertThat(keys).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(last.cursor()).isEmpty();
    assertThatThrownBy(() -> page("journal", Optional.empty()))
        .hasMessageContaining("fewer than 8");
    assertThatThrownBy(() -> page("journal.", Optional.of("x"))).hasMessageContaining("cursor");
  }

  @Test
  void theRegisterRowHasFixedBytes() {
    OrderingState held = OrderingState.NONE.with(OrderingState.hash("balances", "ann"), 7);
    Map.of(
            "01",
            OrderingState.NONE,
            "020000000000000007ffffffffffffffff00000001fb0f5cc287d44f73",
            held,
            "020000000000000008000000000000010000000002fb0f5cc287d44f730000000000000003",
            held.with(3, 8).committed(256))
        .forEach((hex, state) -> {
          Bytes bytes = Bytes.wrap(HexFormat.of().parseHex(hex));
          assertThat(state.encode()).isEqualTo(bytes);
          assertThat(OrderingState.decode(bytes)).isEqualTo(state);
        });
    assertThatThrownBy(() -> OrderingState.decode(Bytes.of((byte) 3)))
        .hasMessageContaining("version");
  }

  private KeyPage page(String prefix, Optional<String> cursor) {
    return Scene.await(joint.joint().undecidedKeys(new KeyQuery("another-group", prefix, cursor)));
  }

  private void assertNothingIsLeft() {
    assertThat(scene.storage().escrow().counts()).isEmpty();
    assertThat(scene.storage().tables().names()).doesNotContain(MultiMessageRows.TABLE);
  }
}
