package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * Reads queues of one broker.
 *
 * @param id of the {@link Layout}
 * @param waitMs how long to wait while there is nothing, and the revision is the same
 * @param revision the last one that the broker told
 * @param withTasks true to hear how far the broker's tasks are
 */
public record ReadEvents(
    String application,
    String id,
    int waitMs,
    long revision,
    boolean withTasks,
    List<Cursor> cursors) {
  /** Beyond it, an answer gets no further message. */
  public static final int MOST_BYTES = 10 << 20;

  /** The same in messages. */
  public static final int MOST_EVENTS = 65_536;

  private static final int MOST_WAIT_MS = 10_000;

  /**
   * A place in a queue.
   *
   * @param name a topic, or the step that hands over
   * @param committed how far its task has committed: for lag and retention only
   * @param mostEvents 0 only asks for the bounds
   * @param mostBytes a first message is given even if it has more
   */
  public record Cursor(
      String name,
      boolean handedOver,
      int queue,
      long from,
      long committed,
      int mostEvents,
      int mostBytes) {
    void write(ByteWriter out) {
      out.text(name).flag(handedOver).number(queue).number(from).number(committed);
      out.number(mostEvents).number(mostBytes);
    }

    static Cursor read(ByteReader in) {
      return new Cursor(
          in.text(), in.flag(), in.count(), in.number(), in.number(), in.count(), in.count());
    }
  }

  /**
   * What a stream needs of a message.
   *
   * @param systemFlag says whether the body is compressed
   * @param key its ordering key; empty if it has none
   * @param route in a retry topic: the topic that it came from, or a {@link Commit.Letter#route}
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Event(
      long bornMs, long storedMs, int systemFlag, String key, String route, byte[] body) {
    void write(ByteWriter out) {
      out.number(storedMs).number(storedMs - bornMs).number(systemFlag);
      out.text(key).text(route).bytes(body);
    }

    static Event read(ByteReader in) {
      long storedMs = in.number();
      return new Event(
          storedMs - in.number(), storedMs, (int) in.number(), in.text(), in.text(), in.bytes());
    }
  }

  /**
   * What a cursor found.
   *
   * @param first the lowest offset that the queue still has
   * @param end its next offset, looked up after the tasks: whatever they committed lies before it
   * @param events consecutive, from the cursor on
   */
  public record Page(long first, long end, PackedEvents events) {}

  /**
   * How far a task has committed.
   *
   * @param end the next offset of the queue that it reads, looked up after the clock; else 0
   */
  public record Standing(TaskName name, TaskRow.Progress progress, long end) {}

  /**
   * The answer.
   *
   * @param nowMs the broker's clock, read after the events and before the tasks
   * @param servingSinceMs before it, nobody could send: that is no silence
   * @param pages one for each cursor
   */
  public record Answer(
      long nowMs, long servingSinceMs, long revision, List<Page> pages, List<Standing> tasks) {
    public byte[] bytes() {
      int size = 1024 + pages.stream().mapToInt(it -> 16 + it.events().sizeBytes()).sum();
      return new ByteWriter(size)
          .number(nowMs)
          .number(servingSinceMs)
          .number(revision)
          .list(pages, (it, out) -> it.events().write(out.number(it.first()).number(it.end())))
          .list(
              tasks,
              (it, out) -> {
                it.name().write(out);
                it.progress().write(out);
                out.number(it.end());
              })
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(
          in.number(),
          in.number(),
          in.number(),
          in.list(it -> new Page(it.number(), it.number(), PackedEvents.read(it))),
          in.list(it -> new Standing(TaskName.read(it), TaskRow.Progress.read(it), it.number())));
    }
  }

  public byte[] bytes() {
    return new ByteWriter(64 + 32 * cursors.size())
        .text(application)
        .text(id)
        .number(waitMs)
        .number(revision)
        .flag(withTasks)
        .list(cursors, Cursor::write)
        .toArray();
  }

  public static ReadEvents read(ByteReader in) {
    return new ReadEvents(
        in.text(),
        in.text(),
        in.between(0, MOST_WAIT_MS),
        in.number(),
        in.flag(),
        in.list(Cursor::read));
  }
}
