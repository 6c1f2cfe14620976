package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Starts sagas repeatedly, and plays their services. Starts and replies go to any shard. */
final class SagaWorkload {
  static final List<String> STEPS = List.of("debit", "credit");
  private static final int KEYS = 16;

  private final SimulatedCluster cluster;
  private final GroupReaders readers;
  private final ClusterClient client;

  /** The effects of each saga, by key. */
  private final Map<String, List<String>> effects = new TreeMap<>();

  /** The services' fence, which detects a repeated command by its id. */
  private final Set<String> handled = new HashSet<>();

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
    }
  }

  private void serve(String command) {
    String key = field(command, "key");
    String effect = field(command, "action") + " " + field(command, "step");
    String result = "\"done\":1";
    if (cluster.clients().oneIn(8) && command.contains("\"attempt\":1,")) {
      result = "\"failed\":\"deadlock\",\"attempt\":1";
    } else if (effect.equals("do credit") && isRefused(key)) {
      result = "\"refused\":\"no such account\"";
    } else if (handled.add(field(command, "id") + effect)) {
      cluster.record("saga-effect", key + " " + effect);
      Invariant.SAGA.require(
          !effects.get(key).contains(effect), "saga %s ran '%s' twice", key, effect);
      effects.get(key).add(effect);
    }
    send("{\"token\":\"%s\",%s}".formatted(field(command, "token"), result));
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
      Invariant.SAGA.require(
          actual.equals(List.of("do debit", isRefused(key) ? "undo debit" : "do credit"))
              && ends.equals(List.of(isRefused(key) ? "undone" : "complete")),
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
