package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A stream instance's first request to a broker, which registers the application or queries its
 * {@link Layout}.
 *
 * @param definition the definition to store unless a different layout is stored; empty for a
 *     read-only query
 */
public record Open(String application, Optional<Definition> definition) {
  /**
   * The topology that an instance runs, and the assignment of partitions to brokers that the
   * instance proposes.
   *
   * @param startsMs by topic, the store time from which an input is read if it is new to the
   *     application; without an entry, it is read from its oldest message
   * @param deletesRemovedState whether the broker deletes the state stores of steps that this plan
   *     no longer has
   */
  public record Definition(
      Layout layout, Plan plan, Map<String, Long> startsMs, boolean deletesRemovedState) {
    /** The start time that selects the end of each queue. */
    public static final long NOW = Long.MAX_VALUE;

    /**
     * The start time that selects the oldest message in the broker's own store, and skips messages
     * that exist only in the archive.
     */
    public static final long OLDEST_LOCAL = Long.MIN_VALUE;

    /** Creates a definition whose new inputs are read from their oldest message. */
    public Definition(Layout layout, Plan plan) {
      this(layout, plan, Map.of());
    }

    /** Creates a definition that keeps the state of removed steps. */
    public Definition(Layout layout, Plan plan, Map<String, Long> startsMs) {
      this(layout, plan, startsMs, false);
    }
  }

  /**
   * The steps (named operators) for which an application may have stored state.
   *
   * @param current the steps of the plan that started last
   * @param retired the steps that only earlier plans had
   */
  public record StoredSteps(List<Plan.Step> current, List<Plan.Step> retired) {
    public static final StoredSteps NONE = new StoredSteps(List.of(), List.of());

    public static StoredSteps of(Optional<ApplicationRow> row) {
      return row.map(it -> new StoredSteps(it.plan().steps(), it.retired())).orElse(NONE);
    }

    private static StoredSteps read(ByteReader in) {
      return new StoredSteps(in.list(Plan.Step::read), in.list(Plan.Step::read));
    }
  }

  /**
   * The broker's state after the request.
   *
   * @param broker the broker's own name, regardless of the name by which it was addressed
   * @param mostBodyBytes the maximum size of a message body
   * @param mostChanges the maximum number of changes in a commit
   * @param format the newest format of requests that the broker understands
   * @param nowMs the broker's clock
   * @param steps the stored steps
   */
  public record Answer(
      String broker,
      Optional<Layout> layout,
      int mostBodyBytes,
      int mostChanges,
      StoredSteps steps,
      int format,
      long nowMs) {
    /** The request format of this release. */
    public static final int FORMAT = 3;

    public byte[] bytes() {
      return new ByteWriter(64)
          .text(broker)
          .optional(layout, Layout::write)
          .number(mostBodyBytes)
          .number(mostChanges)
          .list(steps.current(), Plan.Step::write)
          .list(steps.retired(), Plan.Step::write)
          .number(format)
          .number(nowMs)
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(
          in.text(),
          in.optional(Layout::read),
          in.count(),
          in.count(),
          StoredSteps.read(in),
          in.count(),
          in.number());
    }
  }

  public byte[] bytes() {
    return new ByteWriter(1024)
        .text(application)
        .optional(
            definition,
            (it, out) -> {
              it.layout().write(out);
              it.plan().write(out);
              out.numbers(it.startsMs());
              if (it.deletesRemovedState()) {
                out.flag(true);
              }
            })
        .toArray();
  }

  public static Open read(ByteReader in) {
    return new Open(
        in.text(),
        in.optional(it ->
            new Definition(
                Layout.read(it), Plan.read(it), it.numbers(), it.hasMore() && it.flag())));
  }
}
