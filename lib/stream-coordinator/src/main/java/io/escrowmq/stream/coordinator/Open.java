package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Optional;

/**
 * Requests the layout of an application.
 *
 * @param definition the definition to store unless a different layout is stored; empty for a
 *     read-only query
 */
public record Open(String application, Optional<Definition> definition) {
  /** The plan that an instance runs, and its layout. */
  public record Definition(Layout layout, Plan plan) {}

  /**
   * The broker's state after the request.
   *
   * @param broker the broker's own name, regardless of the name by which it was addressed
   * @param mostBodyBytes the maximum size of a message body
   * @param mostChanges the maximum number of changes in a commit
   */
  public record Answer(String broker, Optional<Layout> layout, int mostBodyBytes, int mostChanges) {
    public byte[] bytes() {
      return new ByteWriter(64)
          .text(broker)
          .optional(layout, Layout::write)
          .number(mostBodyBytes)
          .number(mostChanges)
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(in.text(), in.optional(Layout::read), in.count(), in.count());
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
            })
        .toArray();
  }

  public static Open read(ByteReader in) {
    return new Open(in.text(), in.optional(it -> new Definition(Layout.read(it), Plan.read(it))));
  }
}
