package io.escrowmq.spi.storage.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteReceipt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The output of a child JVM before it was killed, one event per line. A line is valid only with its
 * final dot, because the kill may truncate the last line.
 */
final class CrashReport {

  static final String OPENING = "OPENING .";
  static final String READY = "READY .";

  /** The prefix of an acknowledgement line. */
  static final String ACKNOWLEDGED = "A ";

  private static final String ATTEMPT = "T ";
  private static final String ANSWERED = "Q ";
  private static final String END = " .";

  private final Map<Integer, Integer> attempted = new HashMap<>();
  private final Map<BatchNumber, List<Outcome>> acknowledged = new HashMap<>();
  private final List<ObservedMessage> observedMessages = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();
  private final Map<Integer, Boolean> answered = new HashMap<>();

  /** The n-th batch of a thread. */
  record BatchNumber(int thread, int index) {}

  /** A message that a reader has seen. */
  record ObservedMessage(QueueId queue, long offset, String marker) {}

  /**
   * Reads the output of a child. The first {@code bytesBeforeCrash} bytes were written before the
   * crash. From the later lines, only write attempts count, and acknowledgements are ignored.
   */
  static CrashReport read(Path output, long bytesBeforeCrash) throws IOException {
    byte[] all = Files.readAllBytes(output);
    int end = (int) bytesBeforeCrash;
    while (end > 0 && all[end - 1] != '\n') {
      end--;
    }
    CrashReport report = new CrashReport();
    new String(all, 0, end, UTF_8).lines().forEach(report::add);
    new String(all, end, all.length - end, UTF_8)
        .lines()
        .filter(line -> line.startsWith(ATTEMPT))
        .forEach(report::add);
    return report;
  }

  static String attempt(int thread, int index) {
    return ATTEMPT + thread + " " + index + END;
  }

  static String acknowledgement(int thread, int index, WriteReceipt receipt) {
    String outcomes =
        receipt.outcomes().stream().map(CrashReport::encode).collect(Collectors.joining(","));
    return ACKNOWLEDGED + thread + " " + index + " " + outcomes + END;
  }

  static String observation(int queue, long offset, String marker) {
    return "V " + queue + " " + offset + " " + marker + END;
  }

  /**
   * Returns the line that reports that all batches of a thread have completed and that the thread
   * starts no more.
   */
  static String answered(int thread, boolean failed) {
    return ANSWERED + thread + " " + failed + END;
  }

  static String errorLine(Throwable problem) {
    return "E " + problem.toString().replace('\n', ' ') + END;
  }

  /** Parses one line of the child's output. */
  void add(String line) {
    if (!line.endsWith(END) || line.equals(OPENING) || line.equals(READY)) {
      return;
    }
    String[] words = line.split(" ", -1);
    switch (words[0]) {
      case "T" -> attempted.merge(number(words[1]), number(words[2]), Math::max);
      case "A" ->
          acknowledged.put(
              new BatchNumber(number(words[1]), number(words[2])),
              java.util.Arrays.stream(words[3].split(",", -1)).map(CrashReport::decode).toList());
      case "V" -> {
        QueueId queue = CrashPlan.QUEUES.get(number(words[1]));
        observedMessages.add(new ObservedMessage(queue, Long.parseLong(words[2]), words[3]));
      }
      case "Q" -> answered.put(number(words[1]), Boolean.valueOf(words[2]));
      default -> errors.add(line);
    }
  }

  /** Returns the number of batches that the thread has started to write. */
  int attempts(int thread) {
    return attempted.getOrDefault(thread, -1) + 1;
  }

  /** Returns the outcomes of a batch, if its receipt arrived. */
  Optional<List<Outcome>> receipt(int thread, int index) {
    return Optional.ofNullable(acknowledged.get(new BatchNumber(thread, index)));
  }

  int acknowledgedBatches() {
    return acknowledged.size();
  }

  List<ObservedMessage> observedMessages() {
    return observedMessages;
  }

  /**
   * Returns the threads whose batches had all completed when they stopped, and for each whether a
   * batch failed.
   */
  Map<Integer, Boolean> answered() {
    return answered;
  }

  /** Returns the error lines and any other unexpected lines of the child's output. */
  List<String> errors() {
    return errors;
  }

  private static String encode(Outcome outcome) {
    return outcome.result() + ":" + outcome.queueOffset() + ":" + outcome.position();
  }

  private static Outcome decode(String text) {
    String[] parts = text.split(":", -1);
    return new Outcome(
        Outcome.Result.valueOf(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
  }

  private static int number(String word) {
    return Integer.parseInt(word);
  }
}
