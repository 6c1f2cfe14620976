package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.DecisionLoop.Step;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The loop with the simplest rules there are: a row that counts. */
final class DecisionLoopTest {

  private static final String TABLE = "tx-count";
  private static final Bytes KEY = Bytes.utf8("k");

  private final Scene scene = new Scene();
  private final DecisionLoop loop = new DecisionLoop(scene.storage());

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void whoeverWasSecondLooksAgain() {
    List<CompletionStage<Integer>> all =
        IntStream.range(0, 16).mapToObj(_ -> loop.run(this::look, this::count)).toList();

    assertThat(all.stream().map(Scene::await))
        .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(1, 16).boxed().toList());
  }

  @Test
  void whatIsKnownMayBeOutdated() {
    Optional<TableRow> before = look();
    CompletionStage<Integer> first = loop.run(before, this::look, this::count);
    assertThat(Scene.await(first)).isEqualTo(1);
    CompletionStage<Integer> second = loop.run(before, this::look, this::count);
    assertThat(Scene.await(second)).isEqualTo(2);
  }

  @Test
  void itEndsAfterTheTriesOfItsRules() {
    AtomicInteger looks = new AtomicInteger();
    CompletionStage<Integer> hopeless =
        loop.run(looks::incrementAndGet, (_, _) -> new Step.Retry<>(3, "no end"));

    assertThatThrownBy(() -> Scene.await(hopeless))
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasRootCauseMessage("no end");
    assertThat(looks).hasValue(3);
  }

  private Optional<TableRow> look() {
    return scene.storage().tables().get(TABLE, KEY);
  }

  private Step<Integer> count(Optional<TableRow> row, int tries) {
    int next = row.map(it -> Integer.parseInt(it.value().asUtf8())).orElse(0) + 1;
    long version = row.map(TableRow::version).orElse(Mutation.Require.ABSENT);
    return new Step.Write<>(
        WriteBatch.of(
            new Mutation.Require(TABLE, KEY, version),
            new Mutation.Put(TABLE, KEY, Bytes.utf8(Integer.toString(next)))),
        receipt ->
            receipt.applied()
                ? new Step.Complete<>(next)
                : new Step.Retry<>(100, "after " + tries + " tries it still counts"));
  }
}
