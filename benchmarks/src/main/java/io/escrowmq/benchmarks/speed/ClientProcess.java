package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A sender or a reader in a new JVM with default flags. Its times are comparable with those of this
 * JVM, because {@link System#nanoTime} reads the same clock in all processes on Linux.
 */
final class ClientProcess implements AutoCloseable {

  enum Role {
    /** Sends one message to connect, and then the others at {@code --rate}. Times those sends. */
    SENDER,
    /** Reads a topic to its end, or until {@link #finish}. Times the whole read. */
    READER
  }

  /** The number of sent or received messages, and the intervals that the client has timed. */
  record Result(long messages, List<Interval> intervals) {}

  private final Role role;
  private final Process process;
  private final DataInputStream output;

  /** Starts the process and waits until its client runs. */
  ClientProcess(
      Role role, MeasuredBroker broker, TopicSpec topic, long messages, SpeedOptions options)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                BenchmarkProcesses.jdkTool("java"),
                "-Xmx1g",
                "-Xlog:disable",
                "-Xlog:all=warning:stderr",
                KafkaModule.loggingFlag(),
                KafkaModule.locationFlag()));
    command.addAll(options.words("client-flags"));
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            ClientProgram.class.getName(),
            "role=" + role,
            "kafka=" + !(broker instanceof RemotingBroker),
            "address=" + broker.bootstrapAddress(),
            "topic=" + topic.name(),
            "goal=" + topic.goal(),
            "messages=" + messages));
    options.values().forEach((name, value) -> command.add(name + "=" + value));
    this.role = role;
    this.process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    this.output = new DataInputStream(process.getInputStream());
    if (output.read() != 1) {
      close();
      throw new IOException(
          "the "
              + role
              + " process failed to start, or one of --client-flags prints to its standard output");
    }
  }

  /** Stops a reader, or waits for the last acknowledgement of a sender. */
  Result finish() throws IOException {
    process.getOutputStream().close();
    try {
      long messages = output.readLong();
      IntervalLog intervals = new IntervalLog();
      for (int left = output.readInt(); left > 0; left--) {
        intervals.add(output.readLong(), output.readLong());
      }
      return new Result(messages, intervals.finish());
    } catch (EOFException e) {
      throw new IOException("the " + role + " process failed; see its error above", e);
    }
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
