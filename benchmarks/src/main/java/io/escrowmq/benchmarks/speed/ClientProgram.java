package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.speed.shared.BrokerClients;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The main class of a {@link ClientProcess}. Its standard output is binary: one byte when the
 * client has started, and at the end the {@link ClientProcess.Result}.
 */
final class ClientProgram {

  private ClientProgram() {}

  /**
   * Takes the options of the benchmark and those of {@link ClientProcess}, as {@code key=value}.
   */
  public static void main(String[] arguments) throws Exception {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(System.out));
    System.setOut(System.err);
    Map<String, String> values = new HashMap<>();
    for (String argument : arguments) {
      String[] pair = argument.split("=", 2);
      values.put(pair[0], pair[1]);
    }
    ClientProcess.Result result = run(new SpeedOptions(values), out);
    List<Interval> intervals = result.intervals();
    out.writeLong(result.messages());
    out.writeInt(intervals.size());
    for (Interval interval : intervals) {
      out.writeLong(interval.startNanos());
      out.writeLong(interval.endNanos());
    }
    out.flush();
  }

  private static ClientProcess.Result run(SpeedOptions options, DataOutputStream out)
      throws Exception {
    String address = word(options, "address");
    if (Boolean.parseBoolean(word(options, "kafka"))) {
      return run(
          KafkaModule.load(MeasuredBroker.Provider.class).connect(address, options.allWords()),
          options,
          out);
    }
    try (LightClients clients = new LightClients(address)) {
      return run(clients, options, out);
    }
  }

  private static ClientProcess.Result run(
      BrokerClients clients, SpeedOptions options, DataOutputStream out) throws Exception {
    TopicSpec topic =
        new TopicSpec(
            word(options, "topic"),
            options.bodyBytes(),
            TopicSpec.Goal.valueOf(word(options, "goal")),
            true);
    long messages = Long.parseLong(word(options, "messages"));
    return switch (ClientProcess.Role.valueOf(word(options, "role"))) {
      case SENDER -> {
        try (MessageSender sender = clients.sender(topic)) {
          OpenLoopLoad load = new OpenLoopLoad(sender);
          sender.sendAndWait();
          reportStart(out);
          long sent = load.run(options.number("rate"), messages, () -> false).getTotalCount();
          yield new ClientProcess.Result(sent, load.sends());
        }
      }
      case READER -> {
        ReadBackVerifier verifier = new ReadBackVerifier(topic, messages);
        try (AutoCloseable _ = clients.read(topic, verifier)) {
          reportStart(out);
          // Reads until the benchmark closes the standard input.
          var _ = System.in.readAllBytes();
        }
        if (verifier.hasEnded()) {
          verifier.verify("the broker", messages);
        }
        yield new ClientProcess.Result(
            verifier.messages(), List.of(new Interval(0, verifier.nanos())));
      }
    };
  }

  private static void reportStart(DataOutputStream out) throws IOException {
    out.writeBoolean(true);
    out.flush();
  }

  private static String word(SpeedOptions options, String name) {
    return options.words(name).getFirst();
  }
}
