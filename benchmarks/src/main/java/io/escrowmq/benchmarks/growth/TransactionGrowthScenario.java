package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;

/** Grows the number of transactions, which are either all open or all committed. */
final class TransactionGrowthScenario extends GrowthScenario {

  private static final String TOPIC = "growth-transactions";
  private static final int QUEUES = 8;
  private static final int WARM_UP = 10_000;
  private static final Pattern HANDLE = Pattern.compile("\"handle\":\"([^\"]+)\"");
  private static final Pattern KEY = Pattern.compile("\"key\":\"([^\"]+)\"");

  private final LocalTransactionState outcome;
  private final TransactionMQProducer producer;
  private String handle = "";
  private String key = "";

  /**
   * Creates the scenario.
   *
   * @param outcome the outcome of the local transactions; unknown leaves them open
   */
  TransactionGrowthScenario(GrowthServer server, LocalTransactionState outcome) throws Exception {
    super(
        server,
        outcome == LocalTransactionState.UNKNOW ? "open transactions" : "committed transactions",
        1_000);
    this.outcome = outcome;
    this.producer = new TransactionMQProducer("growth-transactions");
    producer.setSendMsgTimeout((int) REQUEST_TIMEOUT_MS);
    producer.setTransactionListener(
        new OfficialProducers.FixedOutcomeListener(LocalTransactionState.UNKNOW));
    OfficialProducers.started(producer, server.nameServer());
  }

  private boolean open() {
    return outcome == LocalTransactionState.UNKNOW;
  }

  /**
   * Warms up with transactions of the opposite outcome (committed instead of open, or the reverse),
   * so that they do not appear in the list that is measured.
   */
  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    server.createTopic("growth-warm-up", QUEUES);
    LocalTransactionState other =
        open() ? LocalTransactionState.COMMIT_MESSAGE : LocalTransactionState.UNKNOW;
    GrowthServer.inParallel(0, WARM_UP, number -> send("growth-warm-up", number, other));
  }

  @Override
  void create(int from, int to) throws Exception {
    GrowthServer.inParallel(from, to, number -> send(TOPIC, number, outcome));
    if (handle.isEmpty()) {
      String first = server.get(list() + "&limit=1", "\"handle\"");
      handle = extractField(HANDLE, first);
      key = extractField(KEY, first);
    }
  }

  private static String extractField(Pattern pattern, String json) {
    Matcher found = pattern.matcher(json);
    require(found.find(), json);
    return found.group(1);
  }

  private void send(String topic, int number, LocalTransactionState how) throws Exception {
    Message message = new Message(topic, "tag", "order-" + number, new byte[100]);
    OfficialProducers.acknowledged(producer.sendMessageInTransaction(message, how));
  }

  private String list() {
    return "/api/v1/transactions?state=" + (open() ? "held" : "committed");
  }

  @Override
  boolean measuresRestart() {
    return true;
  }

  @Override
  List<TimedQuery> queries() {
    return withUnrelatedQueries(
        TimedQuery.overAll(
            "all, in pages (REST)", () -> server.getPages(list(), 1_000, currentSize())),
        TimedQuery.lookup(
            "first of the list (REST)", () -> server.get(list() + "&limit=1", "\"handle\"")),
        TimedQuery.lookup(
            "one by its handle (REST)", () -> server.get("/api/v1/transactions/" + handle, handle)),
        TimedQuery.lookup(
            "one by its key (REST)",
            () -> server.get("/api/v1/transactions?key=" + key, "\"handle\"")));
  }

  @Override
  public void close() {
    producer.shutdown();
  }
}
