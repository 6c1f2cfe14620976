package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.PATIENCE_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;

/**
 * Grows the number of transactions, which are either all open or all committed.
 */
final class TransactionGrowth extends Growing {

  private static final String TOPIC = "growth-transactions";
  private static final int QUEUES = 8;
  private static final int WARM_UP = 10_000;
  private static final Pattern HANDLE = Pattern.compile("\"handle\":\"([^\"]+)\"");
  private static final Pattern KEY = Pattern.compile("\"key\":\"([^\"]+)\"");

  private final LocalTransactionState end;
  private final TransactionMQProducer producer;
  private String handle = "";
  private String key = "";

  /**
   * Creates the scenario.
   * @param end the outcome of the local transactions; unknown leaves them open
   */
  TransactionGrowth(GrowthServer server, LocalTransactionState end) throws Exception {
    super(
        server,
        end == LocalTransactionState.UNKNOW ? "open transactions" : "committed transactions",
        1_000);
    this.end = end;
    this.producer = new TransactionMQProducer("growth-transactions");
    producer.setSendMsgTimeout((int) PATIENCE_MS);
    producer.setTransactionListener(new OfficialProducers.AsTold(LocalTransactionState.UNKNOW));
    OfficialProducers.started(producer, server.nameServer());
  }

  private boolean open() {
    return end == LocalTransactionState.UNKNOW;
  }

  /**
   * Warms up with transactions of the opposite outcome, which appear in a different list.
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
  void make(int from, int to) throws Exception {
    GrowthServer.inParallel(from, to, number -> send(TOPIC, number, end));
    if (handle.isEmpty()) {
      String first = server.get(list() + "&limit=1", "\"handle\"");
      handle = member(HANDLE, first);
      key = member(KEY, first);
    }
  }

  private static String member(Pattern pattern, String json) {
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
  List<Question> questions() {
    return List.of(
        Question.aboutAll("all, in pages (REST)", () -> server.getPages(list(), 1_000, made())),
        Question.aboutOne(
            "first of the list (REST)", () -> server.get(list() + "&limit=1", "\"handle\"")),
        Question.aboutOne(
            "one by its handle (REST)", () -> server.get("/api/v1/transactions/" + handle, handle)),
        Question.aboutOne(
            "one by its key (REST)",
            () -> server.get("/api/v1/transactions?key=" + key, "\"handle\"")));
  }

  @Override
  public void close() {
    producer.shutdown();
  }
}
