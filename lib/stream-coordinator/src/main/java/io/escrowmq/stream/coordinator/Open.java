package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Optional;

/**
 * Asks for the layout of an application.
 *
 * @param definition what is to be stored, unless another layout is; empty only looks
 */
public record Open(String application, Optional<Definition> definition) {
  /** What an instance runs, and where. */
  public record Definition(Layout layout, Plan plan) {}

  /**
   * What the broker has then.
   *
   * @param broker its own name, whichever of its names was asked
   * @param mostBodyBytes of a message
   * @param mostChanges of a commit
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
