package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Transactions;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Grows the ordered transactions of one key. The first is undecided, and all others wait for it.
 */
final class BlockedKeyGrowthScenario extends GrowthScenario {
  private static final int WARM_UP = 5_000;

  private final Transactions transactions;
  private String topic = "";
  private @Nullable Transaction blocker;

  BlockedKeyGrowthScenario(GrowthServer server) {
    super(server, "transactions of a blocked key", 1_000);
    transactions = server.client().transactions("growth-blocked", _ -> Outcome.UNKNOWN).ordered();
  }

  @Override
  boolean isIncremental() {
    return false;
  }

  @Override
  void warmUp() throws Exception {
    growTo(WARM_UP);
    drain();
  }

  @Override
  void create(int from, int size) throws Exception {
    topic = server.newTopic();
    blocker = hold(0);
    GrowthServer.inParallel(1, size, number -> hold(number).commit());
  }

  private Transaction hold(int number) {
    Transaction transaction = transactions.begin(topic + "-" + number);
    transaction.send(Outgoing.to(topic, new byte[100]).orderedBy("account"));
    return transaction;
  }

  @Override
  boolean measuresRestart() {
    return true;
  }

  @Override
  List<TimedQuery> queries() {
    return withUnrelatedQueries(
        TimedQuery.overAll(
            "blocking transactions (REST)",
            () ->
                server.get("/api/v1/transactions/blockers", "\"waiting\":" + (currentSize() - 1))));
  }

  @Override
  List<MeasuredValue> drain() throws Exception {
    require(server.visible(topic) == 0, "messages that overtook the undecided transaction");
    return measureBesideSends(
        "all released",
        () -> {
          Objects.requireNonNull(blocker).commit();
          server.awaitVisible(topic, currentSize());
        });
  }
}
