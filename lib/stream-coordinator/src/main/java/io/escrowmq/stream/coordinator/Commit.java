package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * A stream instance's request to atomically store the results of a batch of events: output
 * messages, dead letters, state changes and input offsets, for one or more tasks of one broker.
 *
 * @param id the id of the {@link Layout}
 * @param outputs the messages, in the order in which they must be stored
 */
public record Commit(
    String application, String id, List<Task> tasks, List<Output> outputs, List<Letter> letters) {
  /**
   * The number of changes that each task adds to a commit besides its state changes: one
   * precondition and one write for the task's row.
   */
  public static final int CHANGES_PER_TASK = 2;

  /** The outcome of a commit. */
  public enum Verdict {
    APPLIED,
    /** The commit had already been applied. Nothing changed. */
    REPEATED,
    /**
     * A task has a different owner, or a different commit number than this commit expects. Nothing
     * changed.
     */
    FENCED;

    public byte[] bytes() {
      return new ByteWriter(16).text(name()).toArray();
    }

    public static Verdict read(ByteReader in) {
      return valueOf(in.text());
    }
  }

  /**
   * The changes of one task.
   *
   * @param row the task's row after the commit, with the next commit number
   * @param changes the changes to the task's state, with each key at most once
   */
  public record Task(TaskRow row, List<Change> changes) {
    public StateSize growth() {
      long rows = 0;
      long bytes = 0;
      for (Change change : changes) {
        int before = change.bytesBefore();
        rows += (change.deletes() ? 0 : 1) - (before == Change.ABSENT ? 0 : 1);
        bytes += change.deletes() ? 0 : change.key().length + change.value().length;
        bytes -= before == Change.ABSENT ? 0 : change.key().length + before;
      }
      return new StateSize(rows, bytes);
    }
  }

  /**
   * A change of one state row.
   *
   * @param bytesBefore the length of the previous value, or {@link #ABSENT} for a new row. With
   *     this length, the broker can track the state size without reading every row that is written
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Change(byte[] key, boolean deletes, byte[] value, int bytesBefore) {
    public static final int ABSENT = -1;

    void write(ByteWriter out) {
      out.bytes(key).flag(deletes).bytes(value).number(bytesBefore);
    }

    static Change read(ByteReader in) {
      return new Change(
          in.bytes(), in.flag(), in.bytes(), in.between(ABSENT, StreamLimits.VALUE_BYTES));
    }
  }

  /**
   * An output message.
   *
   * @param name the target topic or, if {@code handedOver} is true, the name of a repartition step
   * @param queue for a repartition step, the partition; for a topic, any number, which the broker
   *     maps to a queue so that equal numbers select the same queue
   * @param key the ordering key, or empty for none
   * @param timeMs the event time, which becomes the message's born time
   * @param properties the tag, keys and user properties in their stored text form; empty for none
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Output(
      String name,
      boolean handedOver,
      int queue,
      String key,
      long timeMs,
      byte[] body,
      String properties) {
    /** Creates a message without properties. */
    public Output(
        String name, boolean handedOver, int queue, String key, long timeMs, byte[] body) {
      this(name, handedOver, queue, key, timeMs, body, "");
    }

    private Output withProperties(String text) {
      return new Output(name, handedOver, queue, key, timeMs, body, text);
    }

    void write(ByteWriter out) {
      out.text(name).flag(handedOver).number(queue).text(key).number(timeMs).bytes(body);
    }

    static Output read(ByteReader in) {
      return new Output(
          in.text(), in.flag(), (int) in.number(), in.text(), in.number(), in.bytes());
    }
  }

  /**
   * A dead letter: either a copy of a message on this broker, or a repartitioned event.
   *
   * @param source the task that read the message that caused the failure
   * @param offset the offset of that message
   * @param route empty for a copy; otherwise the event's step and key in encoded form, so that a
   *     resent dead letter returns to that step
   * @param body the event's value; empty for a copy
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Letter(TaskName source, long offset, String route, byte[] body, String cause) {
    void write(ByteWriter out) {
      source.write(out);
      out.number(offset).text(route).bytes(body).text(cause);
    }

    static Letter read(ByteReader in) {
      return new Letter(TaskName.read(in), in.number(), in.text(), in.bytes(), in.text());
    }
  }

  public byte[] bytes() {
    int expectedBytes = 1_024 * tasks.size() + 64 * (changes() - outputs.size());
    for (Output output : outputs) {
      expectedBytes += 24 + output.name().length() + output.key().length() + output.body().length;
    }
    return new ByteWriter(expectedBytes)
        .text(application)
        .text(id)
        .list(
            tasks,
            (it, out) -> {
              it.row().write(out);
              out.list(it.changes(), Change::write);
            })
        .list(outputs, Output::write)
        .list(letters, Letter::write)
        .texts(outputProperties())
        .toArray();
  }

  /** Returns the properties of all outputs, or nothing if no output has properties. */
  private List<String> outputProperties() {
    return outputs.stream().allMatch(it -> it.properties().isEmpty())
        ? List.of()
        : outputs.stream().map(Output::properties).toList();
  }

  public static Commit read(ByteReader in) {
    Commit commit =
        new Commit(
            in.text(),
            in.text(),
            in.list(it -> new Task(TaskRow.read(it), it.list(Change::read))),
            in.list(Output::read),
            in.list(Letter::read));
    List<String> properties = in.hasMore() ? in.texts() : List.of();
    if (!properties.isEmpty() && properties.size() != commit.outputs.size()) {
      throw in.malformed("the number of property texts differs from the number of messages");
    }
    for (int i = 0; i < properties.size(); i++) {
      commit.outputs.set(i, commit.outputs.get(i).withProperties(properties.get(i)));
    }
    return commit;
  }

  /** Returns the number of changes, as counted for {@link StreamLimits#COMMIT_CHANGES}. */
  public int changes() {
    return outputs.size()
        + letters.size()
        + tasks.stream().mapToInt(it -> CHANGES_PER_TASK + it.changes().size()).sum();
  }
}
