package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;

/**
 * A stream instance's fetch request for the input and repartition queues on one broker.
 *
 * @param id the id of the {@link Layout}
 * @param waitMs how long to wait while there are no events and the revision is unchanged
 * @param revision the last version of the task assignment that the broker reported
 * @param withTasks whether the response should include the progress of the broker's tasks
 */
public record ReadEvents(
    String application,
    String id,
    int waitMs,
    long revision,
    boolean withTasks,
    List<Cursor> cursors,
    Options options) {
  /** Once a response has reached this size, no further message is added. */
  public static final int MAX_BYTES = 10 << 20;

  /** The maximum number of messages in a response. */
  public static final int MAX_EVENTS = 65_536;

  private static final int MAX_WAIT_MS = 10_000;

  /** Creates a request without options. */
  public ReadEvents(
      String application,
      String id,
      int waitMs,
      long revision,
      boolean withTasks,
      List<Cursor> cursors) {
    this(application, id, waitMs, revision, withTasks, cursors, Options.NONE);
  }

  /**
   * The optional fields of the request, which brokers understand from request format 2 on; see
   * {@link Open.Answer#FORMAT}.
   *
   * @param withProperties the topics whose events should include the message's properties
   * @param frontierAgeMs the maximum age of the response's frontier, or {@link #NO_FRONTIER}
   * @param reports the progress that the member's tasks have made without a commit
   * @param stall the reason why a watermark is stalled, for display to operators; otherwise empty
   * @param acceptsGaps whether the client reads {@link Page#gaps}; otherwise a read across a gap is
   *     rejected
   * @param positions the positions that the broker must compare with its history
   */
  public record Options(
      List<String> withProperties,
      int frontierAgeMs,
      List<Report> reports,
      String stall,
      boolean acceptsGaps,
      List<Position> positions) {
    /**
     * The {@code frontierAgeMs} of a client that does not need {@link Answer#frontierMs}, which
     * then contains the broker's clock.
     */
    public static final int NO_FRONTIER = -1;

    public static final Options NONE = new Options(List.of(), NO_FRONTIER, List.of(), "");

    /** Creates the options of a client that expects consecutive offsets. */
    public Options(
        List<String> withProperties, int frontierAgeMs, List<Report> reports, String stall) {
      this(withProperties, frontierAgeMs, reports, stall, false);
    }

    /** Creates the options of a client that presents no incarnations. */
    public Options(
        List<String> withProperties,
        int frontierAgeMs,
        List<Report> reports,
        String stall,
        boolean acceptsGaps) {
      this(withProperties, frontierAgeMs, reports, stall, acceptsGaps, List.of());
    }

    void write(ByteWriter out) {
      out.texts(withProperties).number(frontierAgeMs).list(reports, Report::write).text(stall);
      out.flag(acceptsGaps).list(positions, Position::write);
    }

    static Options read(ByteReader in) {
      return new Options(
          in.texts(),
          in.between(NO_FRONTIER, MAX_WAIT_MS),
          in.list(Report::read),
          in.text(),
          in.flag(),
          in.list(Position::read));
    }
  }

  /**
   * How far a task has read a queue, and in which incarnation of the broker's shard.
   *
   * @param cursor the index of the queue's cursor in the request
   * @param incarnation the {@link Answer#incarnation} of an earlier response
   * @param offset the offset after the highest one that the task has fetched or processed
   */
  public record Position(int cursor, String incarnation, long offset) {
    void write(ByteWriter out) {
      out.number(cursor).text(incarnation).number(offset);
    }

    static Position read(ByteReader in) {
      return new Position(in.count(), in.text(), in.number());
    }
  }

  /**
   * The result for a {@link Position} that follows events which the shard has lost. The client must
   * ignore the cursor's page, because other events may have the lost offsets.
   *
   * @param cursor the index of the queue's cursor in the request
   * @param firstOffset the first offset whose event the task may not have read
   */
  public record LostPosition(int cursor, long firstOffset) {
    void write(ByteWriter out) {
      out.number(cursor).number(firstOffset);
    }

    static LostPosition read(ByteReader in) {
      return new LostPosition(in.count(), in.number());
    }
  }

  /**
   * The frontiers of a task. A frontier is a point in the order in which brokers stored the input
   * messages; the task has committed all its events before that point. The broker keeps the
   * frontiers in memory, and lists them among the task's watermarks.
   *
   * @param frontiers the frontiers by name
   */
  public record Report(TaskName name, Map<String, Long> frontiers) {
    void write(ByteWriter out) {
      name.write(out);
      out.numbers(frontiers);
    }

    static Report read(ByteReader in) {
      return new Report(TaskName.read(in), in.numbers());
    }
  }

  /**
   * The progress of the slowest stream application or delayed sender that writes an input topic.
   *
   * @param application the upstream application or the sender that is holding the watermark back,
   *     for operators; empty while all writers run normally
   * @param watermarkMs the event time before which the reader has received all results
   */
  public record Writer(String topic, String application, long watermarkMs) {

    /** Whether {@code application} describes an outbox or a link. */
    public boolean isSender() {
      return !application.isEmpty() && !Plan.NAME.matcher(application).matches();
    }

    void write(ByteWriter out) {
      out.text(topic).text(application).number(watermarkMs);
    }

    static Writer read(ByteReader in) {
      return new Writer(in.text(), in.text(), in.number());
    }
  }

  /**
   * One queue to fetch from, with the start offset {@code from} and the limits.
   *
   * @param name the input topic or, if {@code handedOver} is true, the name of a repartition step
   * @param committed the task's committed offset, used only for lag and retention
   * @param mostEvents the maximum number of events; 0 requests only the bounds
   * @param mostBytes the maximum size; the first message is returned even if it is larger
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
   * An input message, reduced to the fields that a stream application needs.
   *
   * @param systemFlag indicates whether the body is compressed
   * @param key the ordering key, or empty if there is none
   * @param route for a message in a retry topic, its original topic or a {@link
   *     Commit.Letter#route}
   * @param sequence the order of arrival within {@code storedMs}, or 0 if the broker does not know
   *     it
   * @param properties the message's properties in their stored text form, if they were requested
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Event(
      long bornMs,
      long storedMs,
      int systemFlag,
      String key,
      String route,
      byte[] body,
      int sequence,
      String properties) {
    /** An earlier library rejects this route, and so never counts the message. */
    private static final String OMITTED = "(omitted)";

    /** Creates an event without a sequence number and properties. */
    public Event(
        long bornMs, long storedMs, int systemFlag, String key, String route, byte[] body) {
      this(bornMs, storedMs, systemFlag, key, route, body, 0, "");
    }

    /** Returns the placeholder for a message that the task must pass without processing it. */
    public static Event omitted(long storedMs) {
      return new Event(storedMs, storedMs, 0, "", OMITTED, new byte[0]);
    }

    public boolean isOmitted() {
      return route.equals(OMITTED);
    }

    void write(ByteWriter out) {
      out.number(storedMs).number(storedMs - bornMs).number(systemFlag);
      out.text(key).text(route).bytes(body);
      if (sequence != 0 || !properties.isEmpty()) {
        out.number(sequence).text(properties);
      }
    }

    static Event read(ByteReader in) {
      long storedMs = in.number();
      return new Event(
          storedMs - in.number(),
          storedMs,
          (int) in.number(),
          in.text(),
          in.text(),
          in.bytes(),
          in.hasMore() ? in.count() : 0,
          in.hasMore() ? in.text() : "");
    }
  }

  /**
   * The result for one cursor.
   *
   * @param first the lowest offset that the queue still has
   * @param end the queue's next offset. The broker reads it after the tasks' progress, so every
   *     message that those tasks have committed lies below this offset
   * @param events the events at or after the cursor
   * @param gaps the offsets that compaction has removed before and between the events, in order
   */
  public record Page(long first, long end, PackedEvents events, List<Gap> gaps) {
    /** Creates a page of consecutive events that start at the cursor. */
    public Page(long first, long end, PackedEvents events) {
      this(first, end, events, List.of());
    }

    private Page readGaps(ByteReader in) {
      return new Page(
          first,
          end,
          events,
          in.list(it -> new Gap(it.between(0, events.count() - 1), it.number())));
    }
  }

  /**
   * A range of offsets without messages.
   *
   * @param index the index in the page of the event that follows the gap
   * @param length the number of offsets
   */
  public record Gap(int index, long length) {
    void write(ByteWriter out) {
      out.number(index).number(length);
    }
  }

  /**
   * A task's committed offsets and watermarks, with the end offset of its input queue.
   *
   * @param end the end offset of the task's input queue, sampled after the response's {@code
   *     nowMs}; 0 for a partition task
   */
  public record Standing(TaskName name, TaskRow.Progress progress, long end) {
    /**
     * The only name among the positions of a partition task: the number of events that the task has
     * processed.
     */
    public static final String EVENTS = "(events)";
  }

  /**
   * The response.
   *
   * @param nowMs the broker's clock, read after the events and before the tasks
   * @param servingSinceMs when the broker began to accept sends; an input does not count as idle
   *     before that time
   * @param pages one page per cursor
   * @param frontierMs every message with an earlier store time lies before the end offsets of this
   *     response
   * @param writers one entry for each input that another stream application writes
   * @param frontierSequence extends the frontier to the messages of {@code frontierMs} with a lower
   *     {@link Event#sequence}. Only the in-memory broker sets it, so it is not serialized
   * @param incarnation identifies the current opening of the broker's shard; empty if the broker
   *     does not report incarnations
   * @param lost the request's positions that are not valid
   * @param delays the past delays of the input topics that have had any
   */
  public record Answer(
      long nowMs,
      long servingSinceMs,
      long revision,
      List<Page> pages,
      List<Standing> tasks,
      long frontierMs,
      List<Writer> writers,
      int frontierSequence,
      String incarnation,
      List<LostPosition> lost,
      List<DelayHistory> delays) {

    /** Creates a response without an incarnation. */
    public Answer(
        long nowMs,
        long servingSinceMs,
        long revision,
        List<Page> pages,
        List<Standing> tasks,
        long frontierMs,
        List<Writer> writers,
        int frontierSequence) {
      this(
          nowMs,
          servingSinceMs,
          revision,
          pages,
          tasks,
          frontierMs,
          writers,
          frontierSequence,
          "",
          List.of(),
          List.of());
    }

    /** Creates a response whose {@code frontierMs} is {@code nowMs}, and that has no writers. */
    public Answer(
        long nowMs, long servingSinceMs, long revision, List<Page> pages, List<Standing> tasks) {
      this(nowMs, servingSinceMs, revision, pages, tasks, nowMs, List.of(), 0);
    }

    public byte[] bytes() {
      int size = 1024 + pages.stream().mapToInt(it -> 16 + it.events().sizeBytes()).sum();
      ByteWriter response =
          new ByteWriter(size)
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
              .number(frontierMs)
              .list(writers, Writer::write);
      pages.forEach(it -> response.list(it.gaps(), Gap::write));
      response.text(incarnation).list(lost, LostPosition::write);
      return (delays.isEmpty() ? response : response.list(delays, DelayHistory::write)).toArray();
    }

    public static Answer read(ByteReader in) {
      long nowMs = in.number();
      long servingSinceMs = in.number();
      long revision = in.number();
      List<Page> pages = in.list(it -> new Page(it.number(), it.number(), PackedEvents.read(it)));
      List<Standing> tasks =
          in.list(it -> new Standing(TaskName.read(it), TaskRow.Progress.read(it), it.number()));
      long frontierMs = in.number();
      List<Writer> writers = in.list(Writer::read);
      pages = pages.stream().map(it -> it.readGaps(in)).toList();
      String incarnation = in.text();
      List<LostPosition> lost = in.list(LostPosition::read);
      return new Answer(
          nowMs,
          servingSinceMs,
          revision,
          pages,
          tasks,
          frontierMs,
          writers,
          0,
          incarnation,
          lost,
          in.hasMore() ? in.list(DelayHistory::read) : List.of());
    }
  }

  public byte[] bytes() {
    ByteWriter out =
        new ByteWriter(64 + 32 * cursors.size())
            .text(application)
            .text(id)
            .number(waitMs)
            .number(revision)
            .flag(withTasks)
            .list(cursors, Cursor::write);
    options.write(out);
    return out.toArray();
  }

  public static ReadEvents read(ByteReader in) {
    return new ReadEvents(
        in.text(),
        in.text(),
        in.between(0, MAX_WAIT_MS),
        in.number(),
        in.flag(),
        in.list(Cursor::read),
        Options.read(in));
  }
}
