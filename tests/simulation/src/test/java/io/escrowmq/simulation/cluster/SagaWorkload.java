package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Starts and cancels sagas repeatedly, and plays their services. Messages go to any shard. */
final class SagaWorkload {
  static final List<String> STEPS = List.of("debit", "credit");
  private static final int KEYS = 16;

  private final SimulatedCluster cluster;
  private final GroupReaders readers;
  private final ClusterClient client;

  /** The effects of each saga, by key. */
  private final Map<String, List<String>> effects = new TreeMap<>();

  /** The services' fence by step id: true if the step is done, and false if it is closed. */
  private final Map<String, Boolean> rows = new HashMap<>();

  SagaWorkload(SimulatedCluster cluster, GroupReaders readers) {
    this.cluster = cluster;
    this.readers = readers;
    this.client = new ClusterClient(cluster, "sagas");
  }

  void start(int firstKey, int count) {
    if (effects.isEmpty()) {
      STEPS.forEach(
          step -> readers.startPopping(step, step, it -> serve(SampleMessages.textOf(it))));
    }
    for (int i = 0; i < count; i++) {
      String key = "t" + (firstKey + i) % KEYS;
      effects.putIfAbsent(key, new ArrayList<>());
      cluster.submit("saga " + key, () -> send(startOf(key)));
      if (isCancelled(key)) {
        String cancellation =
            "{\"saga\":\"transfer\",\"key\":\"%s\",\"cancel\":\"no\"}".formatted(key);
        cluster.submit("cancel " + key, () -> send(cancellation));
      }
    }
  }

  private void serve(String command) {
    String result =
        cluster.clients().oneIn(8) && command.contains("\"attempt\":1,")
            ? "\"failed\":\"deadlock\",\"attempt\":1"
            : execute(
                field(command, "key"),
                field(command, "id"),
                field(command, "action"),
                field(command, "step"));
    send("{\"token\":\"%s\",%s}".formatted(field(command, "token"), result));
  }

  /** The debit of a cancelled saga stays pending, so only the cancellation ends the saga. */
  private String execute(String key, String id, String action, String step) {
    if (action.equals("undo")) {
      if (Boolean.TRUE.equals(rows.put(id, false))) {
        addEffect(key, "undo " + step);
      }
      return "\"done\":1";
    }
    boolean runs = action.equals("do") && !(step.equals("credit") && isRefused(key));
    if (rows.putIfAbsent(id, runs) == null && runs) {
      addEffect(key, "do " + step);
    }
    if (!rows.get(id)) {
      return "\"refused\":\"no such account\"";
    }
    return isCancelled(key) ? "\"pending\":true" : "\"done\":1";
  }

  private void addEffect(String key, String effect) {
    cluster.record("saga-effect", key + " " + effect);
    Invariant.SAGA.require(
        !effects.get(key).contains(effect), "saga %s ran '%s' twice", key, effect);
    effects.get(key).add(effect);
  }

  private static String startOf(String key) {
    return """
    {"saga":"transfer","key":"%s","steps":[{"name":"debit","command":1},{"name":"credit","command":1,"pivot":true}]}\
    """
        .formatted(key);
  }

  private void send(String body) {
    client.retry(() -> {
      int shard = cluster.anyShard();
      return client.call(
          shard,
          it ->
              it.sending()
                  .send(
                      ClusterClient.request(
                          SagaDesk.TOPIC, ClusterClient.anyQueueOf(shard), Map.of(), body)));
    });
  }

  List<String> unfinished() {
    List<Message> messages = cluster.database().messages();
    return effects.keySet().stream()
        .filter(key -> endsOf(key, messages).isEmpty())
        .map(key -> key + effects.get(key))
        .toList();
  }

  void recount(List<Message> messages) {
    effects.forEach((key, actual) -> {
      List<String> ends = endsOf(key, messages);
      boolean undone = isRefused(key) || isCancelled(key);
      Invariant.SAGA.require(
          (actual.equals(List.of("do debit", undone ? "undo debit" : "do credit"))
                  || (isCancelled(key) && actual.isEmpty()))
              && ends.equals(List.of(undone ? "undone" : "complete")),
          "saga %s has the effects %s and the ends %s",
          key,
          actual,
          ends);
    });
  }

  private static List<String> endsOf(String key, List<Message> messages) {
    return messages.stream()
        .filter(it ->
            it.topic().equals("transfer-ended")
                && field(SampleMessages.textOf(it), "key").equals(key))
        .map(it -> it.tags().orElseThrow())
        .toList();
  }

  private static boolean isCancelled(String key) {
    return key.hashCode() % 4 == 0;
  }

  private static boolean isRefused(String key) {
    return key.hashCode() % 3 == 0;
  }

  private static String field(String json, String name) {
    return Pattern.compile("\"" + name + "\":\"([^\"]*)\"")
        .matcher(json)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }
}
