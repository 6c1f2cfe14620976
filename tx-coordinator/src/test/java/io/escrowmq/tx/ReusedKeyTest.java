package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A key is used again after its transaction is forgotten, while its message 1 is still delayed. */
final class ReusedKeyTest {

  private final StoreInterceptor store = new StoreInterceptor();
  private final Scene scene = store.newScene(RestartableStore.CHOSEN);
  @AutoClose private final JointScene joint = new JointScene(scene);
  private final TxHandle transaction = joint.handleOf("reused");
  private HoldId delayed;

  @BeforeEach
  void forgetTheFirstTransaction() {
    Scene.await(
        joint.addOrdered("reused", 1, "ann", scene.time.nowMs() + Duration.ofDays(60).toMillis()));
    joint.commit(transaction, 1);
    scene.pass(Duration.ofDays(30));
    scene.storage().maintenance().retain();
    delayed = scene.storage().escrow().scan(HoldKind.DELAY, Optional.empty(), 1).getFirst().id();
    add(0);
  }

  @AfterEach
  void theEarlierMessageStillWaits() {
    assertThat(scene.storage().escrow().status(delayed)).isEqualTo(HoldStatus.HELD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theNewMessageGetsAnIdOfItsOwn(boolean engineChecksIds) {
    if (!engineChecksIds) {
      store.rewrite = ReusedKeyTest::withoutIdChecks;
    }
    add(1);
    scene.restart();
    add(1);
    List<Placed> placed = List.of(new Placed(0, 0, 0), new Placed(1, 1, 0));
    assertThat(((Ended.Decided) joint.commit(transaction, 0, 1)).messages()).isEqualTo(placed);
    assertThat(((Ended.Decided) joint.commit(transaction, 0, 1)).messages()).isEqualTo(placed);
    assertThat(joint.released()).containsExactly("reused/0", "reused/1");
  }

  @Test
  void aCommitCannotNameAMessageWhoseAdditionMissedItsDeadline() {
    store.missDeadline(() -> add(1));
    store.commitOverdue();
    assertThat(joint.commit(transaction, 0, 1)).isEqualTo(new Ended.Incomplete(List.of(1)));
  }

  @Test
  void aCommitThatWaitsReleasesTheNewMessage() {
    TxHandle earlier = joint.ordered("earlier", "ann");
    add(1);
    joint.commit(transaction, 0, 1);
    scene.restart();
    joint.rollback(earlier);

    assertThat(joint.released()).containsExactly("reused/0", "reused/1");
  }

  @ParameterizedTest
  @EnumSource(Decision.class)
  void aRowThatAnOlderServerLeftWithoutItsHoldIsRemoved(Decision decision) {
    Bytes row = new MultiMessageRows(scene.storage()).read(transaction).members().get(0).encode();
    Scene.await(
        scene
            .storage()
            .write(
                WriteBatch.of(
                    new Mutation.Put(
                        MultiMessageRows.TABLE, MultiMessageRows.memberKey(transaction, 1), row))));
    scene.restart();
    assertThat(joint.end(transaction, decision, Optional.empty()))
        .isInstanceOf(Ended.Decided.class);
    assertThat(joint.released())
        .isEqualTo(decision == Decision.COMMIT ? List.of("reused/0") : List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLeftRowAcknowledgesNothingAfterTheOtherMessageIsGone(boolean remembered) {
    HoldId first =
        scene.storage().escrow().scan(HoldKind.MEMBER, Optional.empty(), 1).getFirst().id();
    Bytes row = new MultiMessageRows(scene.storage()).read(transaction).members().get(0).encode();
    int sequence = remembered ? 0 : 2;
    Mutation leaveRow =
        remembered
            ? new Mutation.Discard(first)
            : new Mutation.Put(
                MultiMessageRows.TABLE, MultiMessageRows.memberKey(transaction, sequence), row);
    Scene.await(scene.storage().write(WriteBatch.of(leaveRow)));
    scene.restart();
    add(sequence);
    joint.commit(transaction, sequence);
    assertThat(joint.released()).containsExactly("reused/" + sequence);
  }

  @Test
  void onlyALaterGenerationHasANewRowFormat() {
    var member = new MultiMessageRows.Member(new QueueId("t", 3), 5, Bytes.wrap(new byte[16]), 0);
    String fields = "000000000000000500000003" + "00".repeat(16);
    assertThat(HexFormat.of().formatHex(member.encode().toArray())).isEqualTo("01" + fields + "74");
    assertThat(HexFormat.of().formatHex(member.nextGeneration().encode().toArray()))
        .isEqualTo("02" + fields + "0000000174");
  }

  private void add(int sequence) {
    Scene.await(joint.addOrdered("reused", sequence, "ann", 0));
  }

  private static WriteBatch withoutIdChecks(WriteBatch batch) {
    return new WriteBatch(
        batch.mutations().stream()
            .map(it ->
                it instanceof Mutation.Require require && require.unusedHold().isPresent()
                    ? new Mutation.Require("empty", require.key(), require.version())
                    : it)
            .toList(),
        batch.durability());
  }
}
