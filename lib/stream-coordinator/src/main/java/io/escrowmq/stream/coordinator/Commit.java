package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * All that some tasks of one broker did in a cycle.
 *
 * @param id of the {@link Layout}
 * @param outputs in the order in which they are to be stored
 */
public record Commit(
    String application, String id, List<Task> tasks, List<Output> outputs, List<Letter> letters) {
  /** The row of a task is required, and written. */
  public static final int CHANGES_PER_TASK = 2;

  /** What became of a commit. */
  public enum Verdict {
    APPLIED,
    /** It was applied before; nothing changed. */
    REPEATED,
    /** A task has another owner, or is elsewhere than this commit says; nothing changed. */
    FENCED;

    public byte[] bytes() {
      return new ByteWriter(16).text(name()).toArray();
    }

    public static Verdict read(ByteReader in) {
      return valueOf(in.text());
    }
  }

  /**
   * What one task did.
   *
   * @param row as it is afterwards, with the next commit number
   * @param changes of its state, each key once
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
   * A row of state.
   *
   * @param bytesBefore the length of the value that it had, or {@link #ABSENT}: so the broker knows
   *     how much state there is without reading every row that is written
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
   * A message.
   *
   * @param name a topic, or the step that hands it over
   * @param queue the partition; for a topic any number, which is the same for the same queue
   * @param key its ordering key; empty for none
   * @param timeMs its event time, which it keeps as the time of its birth
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Output(
      String name, boolean handedOver, int queue, String key, long timeMs, byte[] body) {
    void write(ByteWriter out) {
      out.text(name).flag(handedOver).number(queue).text(key).number(timeMs).bytes(body);
    }

    static Output read(ByteReader in) {
      return new Output(
          in.text(), in.flag(), (int) in.number(), in.text(), in.number(), in.bytes());
    }
  }

  /**
   * A dead letter: a copy of a message on this broker, or an event that was handed over.
   *
   * @param source the task that read the message which caused it
   * @param offset of that message
   * @param route empty for a copy; else by which the event finds its step and key again
   * @param body empty for a copy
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
    return new ByteWriter(256 * tasks.size() + 64 * changes())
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
        .toArray();
  }

  public static Commit read(ByteReader in) {
    return new Commit(
        in.text(),
        in.text(),
        in.list(it -> new Task(TaskRow.read(it), it.list(Change::read))),
        in.list(Output::read),
        in.list(Letter::read));
  }

  /** As {@link StreamLimits#COMMIT_CHANGES} counts them. */
  public int changes() {
    return outputs.size()
        + letters.size()
        + tasks.stream().mapToInt(it -> CHANGES_PER_TASK + it.changes().size()).sum();
  }
}
