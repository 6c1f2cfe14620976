package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.RestFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks which input messages of {@code mq message send} are stored, may be stored, and were not
 * sent. Thread-safe, because the shutdown hook reads the state after Ctrl-C.
 */
final class SendProgressTracker {

  private final String key;
  private long total = ProgressBar.UNKNOWN;
  private long stored;
  private long earlier;
  private long lastLine;
  private long checksum;

  /** The number of messages, counted from the first, that are or may be stored. */
  private long reached;

  private long inFlight;
  private boolean closed;

  /**
   * Creates the tracker for one run of the command.
   *
   * @param start the progress of the earlier run that is resumed; all counts are 0 for a new run
   */
  SendProgressTracker(ResumeToken start) {
    key = start.key();
    stored = start.stored();
    earlier = start.stored();
    checksum = start.checksum();
    reached = start.stored() + start.uncertain();
  }

  String key() {
    return key;
  }

  synchronized long stored() {
    return stored;
  }

  /** Returns the number of messages in the input, or {@link ProgressBar#UNKNOWN}. */
  synchronized long total() {
    return total;
  }

  synchronized void setTotal(long messages) {
    total = messages;
  }

  /** Records the line of the last message that an earlier run has stored. */
  synchronized void skippedTo(long line) {
    lastLine = line;
  }

  /**
   * Records the start of a request. Returns false if the run's outcome has already been reported,
   * in which case the request must not be sent.
   */
  synchronized boolean beginRequest(int messages) {
    inFlight = messages;
    return !closed;
  }

  /**
   * Records the end of a request.
   *
   * @param uncertain the number of messages after the stored ones whose outcome is unknown
   */
  synchronized void endRequest(long uncertain) {
    inFlight = 0;
    reached = Math.max(reached, stored + uncertain);
  }

  /**
   * Records stored messages.
   *
   * @param repeated how many of these messages the server recognized as duplicates from an earlier
   *     run or attempt
   */
  synchronized void addStored(List<PendingMessage> messages, int repeated) {
    if (!messages.isEmpty()) {
      stored += messages.size();
      inFlight -= messages.size();
      earlier += repeated;
      lastLine = messages.getLast().line();
      checksum = messages.getLast().checksum();
    }
  }

  /** Ends the run. Returns its outcome to the first caller only. */
  synchronized Optional<Outcome> close() {
    if (closed) {
      return Optional.empty();
    }
    closed = true;
    long uncertain = Math.max(inFlight, reached - stored);
    return Optional.of(
        new Outcome(new ResumeToken(key, stored, uncertain, checksum), earlier, lastLine, total));
  }

  /**
   * The outcome of a run.
   *
   * @param earlier the number of stored messages that an earlier run or attempt had stored
   * @param lastLine the line of the last stored message; 0 if it is not known
   */
  record Outcome(ResumeToken token, long earlier, long lastLine, long total) {

    /**
     * Returns the lines that tell the user, after a failure, which messages are stored and how to
     * resume.
     */
    List<String> statement() {
      long stored = token.stored();
      long reached = stored + token.uncertain();
      if (reached == 0) {
        return List.of("This run sent nothing.");
      }
      List<String> lines = new ArrayList<>();
      lines.add(
          "stored:         "
              + range(0, stored)
              + (lastLine == 0 ? "" : ", up to the one in line " + lastLine));
      if (reached > stored) {
        lines.add("may be stored:  " + range(stored, reached));
      }
      lines.add(
          "not sent:       "
              + (total == ProgressBar.UNKNOWN
                  ? "all from message " + (reached + 1) + " on"
                  : range(reached, total)));
      lines.add(
          "To send the rest without duplicates, repeat the command with the same input and"
              + " --resume "
              + token.text());
      return lines;
    }

    private static String range(long after, long last) {
      if (last <= after) {
        return "none";
      }
      return last == after + 1 ? "message " + last : "messages " + (after + 1) + " to " + last;
    }

    Map<String, Object> fields(String topic, boolean complete) {
      return RestFields.of(
          "topic",
          topic,
          "complete",
          complete,
          "stored",
          token.stored(),
          "storedEarlier",
          earlier,
          "uncertain",
          complete ? 0 : token.uncertain(),
          "total",
          total == ProgressBar.UNKNOWN ? null : total,
          "resume",
          complete ? null : token.text());
    }
  }
}
